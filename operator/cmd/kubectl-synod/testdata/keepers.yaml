metadata: {name: bank, namespace: ledgers}
spec: {nodes: 1, afterReboot: Keepers}
status:
  state: Active
  ready: 1
  endpoint: bank.ledgers.svc:443
  reboot: {outcome: People, message: the service stays down until its members approve a recovery}
  conditions:
    - {type: SurvivesReboot, status: "False", reason: KeepersPending, message: "too few members have set up a keeper", lastTransitionTime: null}
