// Package propdiff shows the changes that a proposal would make. It runs the current
// constitution on a copy of the tables and compares the tables.
//
// The preview is not a vote, and the result can differ, because the tables may change
// before the proposal is decided. Changes that only nodes can make, such as new shares and
// certificates, are listed without their content.
//
// Title, Summary and Facts say in words what a proposal does and what it changes.
//
// Reading order: state.go (the copy), preview.go, undo.go, retention.go, title.go, facts.go.
package propdiff
