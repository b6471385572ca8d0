// Package cli assembles the command tree of synod and runs it. The commands are in the packages
// whose names end in cmd. They read flags and files, call a package such as client, managed/server
// or verify/report, and print one result. They share five packages:
//
//   - command: the environment, output, input, the connection to a node, and exit codes
//   - propose: proposing and voting as members
//   - history: which nodes have the ledger's earlier entries
//   - verdict: the options and the result of verifying a ledger, also that of a backup
//   - pemfile: certificates and keys that flags name
//
// Every command has --help with an example, and prints -o table or -o json on standard output.
// Errors go to standard error, with a hint on a separate line. Private keys are written with mode
// 0600 and never printed.
//
// The tests that run whole commands are here, with their scripts in testdata/script. They read no
// page of the manual: package pagecheck does.
//
// The package starts no goroutine.
package cli
