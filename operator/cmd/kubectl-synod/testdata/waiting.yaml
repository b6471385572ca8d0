metadata: {name: bank, namespace: ledgers}
spec: {nodes: 1}
status:
  state: Active
  ready: 1
  endpoint: bank.ledgers.svc:443
  fingerprint: abababababababababababababababababababababababababababababababab
  waiting: {for: Votes, people: true, members: [{id: a1, name: ann}, {id: b2, name: bo}]}
  conditions:
    - {type: WaitingForMembers, status: "True", reason: RecoveryVote, message: "ann and bo have to approve the recovery", lastTransitionTime: null}
