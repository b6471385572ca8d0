// Package bridgeapp moves money between networks that verify each other's receipts. Each step is
// one transaction, whose claim is a Statement. The networks never connect to each other: any user
// carries a statement and its receipt to the next step.
//
// Begin with transfer.go. examples/bridge/README.md shows the steps.
package bridgeapp
