// Package actiondesc reads what a constitution says about its own actions, without running it.
//
// A description is a block comment that begins a line with "@action NAME". It contains a JSON Schema
// of the action's arguments, with a title. Nodes ignore it, and nothing forces it to be true.
//
// portal/src/descriptions.ts reads the same comments; portal/src/testdata/descriptions.json tests both.
package actiondesc
