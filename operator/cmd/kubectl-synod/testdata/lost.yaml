metadata: {name: bank, namespace: ledgers}
spec: {nodes: 3}
status:
  state: Updating
  ready: 1
  release: 0.2.0
  endpoint: bank.ledgers.svc:443
  certificatesNotAfter: "2026-12-20T00:00:00Z"
  conditions:
    - {type: Degraded, status: "True", reason: NodesLost, message: "no response from node 1, node 2", lastTransitionTime: null}
    - {type: Available, status: "False", reason: QuorumLost, message: "1 of 3 voting nodes responds", lastTransitionTime: null}
    - {type: CertsValid, status: "False", reason: Expired, message: until 2026-12-20, lastTransitionTime: null}
    - {type: UpgradeAvailable, status: "True", reason: NewerRelease, message: "new release available: 0.3.0", lastTransitionTime: null}
  nodes:
    - {ordinal: 0, pod: bank-0, role: Backup, health: Ok, zone: a, release: 0.2.0}
    - {ordinal: 1, pod: bank-1, role: Backup, health: NeedsReplacement, reason: does not respond, zone: b, release: 0.2.0}
    - {ordinal: 3, pod: bank-3, role: None, health: Unknown, reason: "waiting to start: no machine has 4Gi of memory left"}
