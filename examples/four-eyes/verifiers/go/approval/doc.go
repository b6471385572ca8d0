// Package approval verifies an approval of the four-eyes application, without a network.
//
// An approval is a JSON file with a statement and a receipt. The receipt proves that the
// service has committed the statement. The statement names one system, one change and a
// window of time.
//
// The verifiers in TypeScript and Python make the same checks in the same order.
// ../../testdata/cases.json has the cases on which all three must agree.
package approval
