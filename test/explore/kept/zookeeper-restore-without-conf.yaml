found: After a restore, the advice to allow the word conf went in a circle, and one server was left.
scenario: zookeeper words=monitoring event=restore
