// Package accesstables has the rules for the names of access tables: the tables in which an
// application stores who may do what. A recovery shows their digest to members.
package accesstables
