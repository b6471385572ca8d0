// Package chartercmd has the commands synod charter write, show and check.
package chartercmd
