# Three nodes, in all zones of the cluster, and one member. with-members.yaml adds keepers and backups.
apiVersion: managed.synod/v1alpha1
kind: Network
metadata:
  name: bank
spec:
  nodes: 3
  members: # paste the public files of each member: synod member keygen --name member0
    - certificate: |
        -----BEGIN CERTIFICATE-----
        CONTENT OF member0_cert.pem
        -----END CERTIFICATE-----
      encryptionKey: |
        -----BEGIN PUBLIC KEY-----
        CONTENT OF member0_enc_pubk.pem
        -----END PUBLIC KEY-----
