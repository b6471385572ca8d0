// Package todo lists what waits for the members of a service. synod status, the portal and the managed
// service's notifications all show this one list.
//
// The list is advice, made from the service's word, and decides no trust: each step that it names makes its own
// checks before it signs.
//
// [List] does no I/O. [Read] gets the members and proposals of its input from a node.
package todo
