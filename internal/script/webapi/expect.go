package webapi

import "fmt"

// Expect returns the module with the matchers of unit tests. No bundle of an application gets it.
func Expect() (string, error) {
	source, err := built.ReadFile("built/expect.js")
	if err != nil {
		return "", fmt.Errorf("this binary was built without the matchers for tests: run make generate, and build it again: %w", err)
	}
	return string(source), nil
}
