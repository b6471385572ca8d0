# Google Kubernetes Engine. Not tested there. Each cluster has this storage class.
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
  storage:
    size: 50Gi
    storageClass: premium-rwo
  service:
    type: LoadBalancer
    annotations:
      networking.gke.io/load-balancer-type: Internal # without it, the address is public
