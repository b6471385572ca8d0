package db_test

import (
	"strings"
	"testing"
)

// The node reads a page of ASCII directly from the engine's memory, and must not do so with any other page.
func TestLongPageKeepsItsCharacters(t *testing.T) {
	s := start(t, build(t, project(t, files{"src/app.js": imports + `const t = table("t", { key: ["id"] })
		export const f = (request) => {
			t.putMany([{ id: 1, note: "x".repeat(20000) }, { id: 2, note: request.body.text() }])
			return { body: t.listJSON() }
		}`})))
	for _, letter := range []string{"a", "é", "€", "😀"} {
		for _, before := range []int{0, 7, 15, 23, 31, 100} {
			note := strings.Repeat("y", before) + letter
			s.Post("/app/f", note).ExpectBody(`{"items":[{"id":1,"note":"` + strings.Repeat("x", 20000) + `"},{"id":2,"note":"` + note + `"}]}`)
		}
	}
}
