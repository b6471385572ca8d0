package plan

// For the tests in plan_test, which cannot be in this package because they use provisiontest.
const MoveTimeout = moveTimeout

var WholeLedger = wholeLedger
