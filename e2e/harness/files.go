package harness

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// ReadText returns the content of a file.
func ReadText(t testing.TB, name string) string {
	t.Helper()
	content, err := os.ReadFile(name) //nolint:gosec // the test's own file
	testkit.NoError(t, err)
	return string(content)
}

// WriteJSON writes a value to a file, and returns the file's name.
func WriteJSON(t testing.TB, name string, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	testkit.NoError(t, err)
	testkit.NoError(t, os.WriteFile(name, text, 0o600))
	return name
}

// Tail returns the last lines of a log.
func Tail(log string, lines int) string {
	all := strings.Split(strings.TrimSpace(log), "\n")
	return strings.Join(all[max(len(all)-lines, 0):], "\n")
}
