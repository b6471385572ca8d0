// Package constitutions holds the constitutions that ship with Synod. A constitution
// defines which proposals members can make, when a proposal passes, and its effects.
//
// A constitution is one JavaScript module that exports validate, resolve and apply. Here it
// is split into files. They are joined by one newline, in the order of CCF's sample:
// actions, validate, resolve, apply. The default constitution has the actions and rules of
// CCF's constitution. docs/ccf/differences.md lists where it is stricter.
//
// The rule that counts votes is resolve.js. The constitutions sandbox, operator,
// operator_provisioner and veto differ from the default one only in this file. roles adds
// an action. managed and seats add actions, and have their own resolve.js. A service's
// configuration names the files in this order:
//
//	default/actions.js  [roles/set_role_definition.js | managed/releases.js | seats/seats.js]  default/validate.js
//	(default | sandbox | operator | operator_provisioner | veto | managed | seats)/resolve.js
//	default/apply.js
//
// The default actions include those for virtual measurements and host data. CCF's samples
// have them in a separate file.
//
// This package does not run constitutions; package internal/node/gov does. A service stores
// the text that it started with, so a later version of this package does not change the
// rules of a running service.
//
// The package starts no goroutine and is safe for concurrent use. Reading order:
// default/resolve.js, default/validate.js, default/apply.js, default/actions.js, the other
// directories, constitutions.go.
package constitutions
