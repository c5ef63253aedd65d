apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: "@ADDRESS@" }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
controlPlaneEndpoint: mgmt:6443
imageRepository: lab.invalid
etcd: { local: { imageTag: 3.5.30-0 } }
