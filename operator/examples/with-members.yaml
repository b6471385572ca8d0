# A network that its members govern, with backups and rules for its machines. Replace what is in
# capitals, and paste the public files of each member: synod member keygen --name member0
apiVersion: managed.synod/v1alpha1
kind: Network
metadata:
  name: bank
spec:
  nodes: 3
  afterReboot: Keepers # each member runs one: see docs/operate/after-reboot.md#on-kubernetes
  members:
    - certificate: |
        -----BEGIN CERTIFICATE-----
        CONTENT OF member0_cert.pem
        -----END CERTIFICATE-----
      encryptionKey: |
        -----BEGIN PUBLIC KEY-----
        CONTENT OF member0_enc_pubk.pem
        -----END PUBLIC KEY-----
      data: {identifier: member0}
  storage:
    size: 50Gi
  backup: # every ledger file, as soon as it is complete
    uri: s3://BUCKET/bank?region=REGION
    credentials: {name: bank-backup}
    continuous: true
  pod:
    resources: # a node never needs more memory than it may use: see docs/operate/capacity.md
      requests: {cpu: "1", memory: 2Gi}
      limits: {memory: 2Gi}
    nodeSelector: {pool: ledgers}
    tolerations:
      - {key: dedicated, value: ledgers, effect: NoSchedule}
    priorityClassName: "" # name a class, so that other pods make room
---
# A whole backup each night at three (UTC). The last 14 are kept.
apiVersion: managed.synod/v1alpha1
kind: ScheduledBackup
metadata:
  name: bank-nightly
spec:
  network: bank
  schedule: "0 3 * * *"
  keep: 14
---
apiVersion: v1
kind: Secret
metadata:
  name: bank-backup
stringData:
  access-key: ACCESS-KEY
  secret-key: SECRET-KEY
