// Package reboot has the three ways in which a service can come back after all its nodes have stopped, and
// the words with which the command line, kubectl synod and the portal explain them.
//
// A choice is what founders want. What would happen now follows from the state of the service.
package reboot
