# Amazon EKS. Not tested there. It needs two add-ons of the cluster: the EBS CSI driver, and the AWS
# Load Balancer Controller. EKS Auto Mode has its own: use provisioner ebs.csi.eks.amazonaws.com and
# loadBalancerClass eks.amazonaws.com/nlb.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: synod-gp3
provisioner: ebs.csi.aws.com
parameters:
  type: gp3
  encrypted: "true"
volumeBindingMode: WaitForFirstConsumer # the disk is made in the zone of its node
allowVolumeExpansion: true
---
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
    storageClass: synod-gp3
  service:
    type: LoadBalancer
    loadBalancerClass: service.k8s.aws/nlb
    annotations:
      service.beta.kubernetes.io/aws-load-balancer-scheme: internal # or internet-facing
      # The targets are machines, which stay while nodes are replaced. With ip, they are pods: then set
      # spec.service.minReadySeconds, or an upgrade can leave the load balancer without a target.
      service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: instance
