// Package verifiers tests that "verified" is true. It runs every verifier (a row) against every
// alteration of its input (a column), on the commands, the three clients and the portal.
//
// Each verifier must refuse, or show as verified only what a trusted key has signed. Honest input must pass.
// The test knows the truth from its own reading of the true ledger.
//
// CI has a fixed seed, runs commands in the test's process, and gives costly verifiers one alteration of each
// kind. make long PACKAGES=./e2e/verifiers runs all cells on the real binary, with a new seed. After the
// package, -seed 7 makes the same choices again, but with new keys, and -all alters every part of each JSON
// document. make verifier-mutants switches off each check in testdata/mutants.txtar, and expects one of CI's
// cells to fail each time.
//
// A new verifier needs a row in one of the *_rows_test.go files, its name in testdata/verifiers.txtar, and a
// mutant for each check.
//
// Reading order: matrix_test.go has the table, and oracle_test.go the rule by which a cell is judged.
// size_test.go chooses the cells of CI, and those of a search.
// world_test.go and entry_world_test.go make the services, and record what is true of them. Each
// *_inputs_test.go alters some kinds of input, and each *_rows_test.go runs verifiers and reads what
// they show. guard_test.go finds verifiers that have no row, and mutants_test.go switches checks off.
package verifiers
