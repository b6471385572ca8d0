// Package repocheck has only tests. They check the rules of the repository: imports, handling of
// secrets, the public API, and that the documentation agrees with the code.
//
// With -update, they rewrite what is generated, such as the line counts in docs/security/trusted-base.md.
// repo_test.go has the helpers; each other file has one subject.
package repocheck
