package main

import (
	"strings"
	"testing"
)

func TestAnotherEngineIsRefused(t *testing.T) {
	if checkTuned(wasmSHA256) != nil || checkTuned(strings.Repeat("0", 64)) == nil {
		t.Error("want only the pinned file to pass")
	}
	const source = "\nfunc (m *Module) fn1() {\nl1:\nl2:\nl2:\n}\nfunc (m *Module) fn2() {\nl1:\nl3:\n}\n"
	for _, e := range []edit{{"fn3", "l1:", ""}, {"fn1", "l2:", ""}, {"fn1", "l3:", ""}} {
		if _, err := e.apply([]byte(source)); err == nil {
			t.Errorf("%v was applied", e)
		}
	}
	got, err := edit{"fn2", "l1:", "x"}.apply([]byte(source))
	if want := strings.Replace(source, "l1:\nl3:", "x\nl3:", 1); err != nil || string(got) != want {
		t.Errorf("got %q, %v", got, err)
	}
}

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
