// Package verifiers tests that "verified" is true. It runs every verifier (a row) against every
// alteration of its input (a column), on the commands, the three clients and the portal.
//
// Reading order: matrix_test.go has the table, and oracle_test.go the rule by which a cell is judged.
// size_test.go chooses the cells of CI, and those of a search.
// world_test.go and entry_world_test.go make the services, and record what is true of them. Each
// *_inputs_test.go alters some kinds of input, and each *_rows_test.go runs verifiers and reads what
// they show. guard_test.go finds verifiers that have no row, and mutants_test.go switches checks off.
package verifiers
