// Package activation has what a member does on its own machine before it activates: it finds its
// charter and its encryption key, and asks a node for the responses that package charter compares with them.
package activation
