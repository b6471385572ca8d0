package main

import (
	"strings"
	"testing"
)

// The memory moves when it grows. A function that went on with the old one would lose its writes.
func TestMemoryIsReadAgainAfterCalls(t *testing.T) {
	for statement, again := range map[string]bool{
		"t0 := m.fn1(v0)":                          true,
		"m.t0[uint(t0)].(func(int32))(v0)":         true,
		"m.Xjs_free(v0, v1)":                       true,
		"store32(m.memory, uint32(v0), uint32(0))": false,
		"m.poll()": false,
	} {
		got := string(keepMemoryLocal([]byte("func (m *Module) f() {\n" + statement + "\n_ = m.memory[0]\n}\n")))
		if strings.Contains(got, "\nmem = m.memory\n_ = mem[0]") != again {
			t.Errorf("%s became\n%s", statement, got)
		}
	}
}
