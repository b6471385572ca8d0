apiVersion: managed.synod/v1alpha1
kind: Network
metadata: {name: bank}
spec: {nodes: 3, allowOperatorShare: true}
