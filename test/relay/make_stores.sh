#!/bin/sh
# Creates the key stores of relay_test.ts with the keytool of Java 17. The key is only for tests.
set -e
cd "$(dirname "$0")"
rm -f own.jks ca.jks
own() { keytool -keystore own.jks -storetype JKS -storepass store-secret "$@"; }
pair() { own -genkeypair -keyalg RSA -keypass key-secret -startdate 2020/01/01 -validity 36500 "$@"; }
pair -alias ca -dname CN=ca -ext bc:c
pair -alias own -dname CN=own -ext san=ip:127.0.0.1 -signer ca -signerkeypass key-secret
own -exportcert -alias ca | keytool -importcert -noprompt -keystore ca.jks -storetype JKS -storepass trust-secret
own -exportcert -alias own -rfc | tr -d '\r' >own.crt
own -delete -alias ca
