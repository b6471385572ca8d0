package main

import (
	"strings"
	"testing"
)

// A write without a record would stay for the next request. So each statement that uses the memory
// gets a record, or only reads, or stops the generator.
func TestEveryWriteToMemoryIsRecorded(t *testing.T) {
	const refused = "refused"
	for statement, want := range map[string]string{
		"store32(m.memory, uint64(uint32(v0))+8, uint32(v1))":       "m.lines[uint16((uint64(uint32(v0))+8)>>lineBits)] = true",
		"m.memory[uint32(v0)] = byte(v1)":                           "m.lines[uint16((uint32(v0))>>lineBits)] = true",
		"memory_copy(m.memory, uint32(v0), uint32(v1), uint32(v2))": "m.Mark(uint32(v0), uint32(v2))",
		"memory_zero(m.memory, uint32(v0), uint32(i32(16)))":        "m.Mark(uint32(v0), uint32(i32(16)))",
		"t0 := int32(int8(m.memory[uint32(v0)]))":                   "",
		"t0 := int64(load64(m.memory, uint32(v0)))":                 "",
		"copy(m.memory[v0:], data)":                                 refused,
		"clear(m.memory[v0:v1])":                                    refused,
		"binary.LittleEndian.PutUint32(m.memory[v0:], v1)":          refused,
		"store64(mem, uint32(v0), uint64(v1))":                      "m.lines[uint16((uint32(v0))>>lineBits)] = true",
		"mem[uint32(v0)] = byte(v1)":                                "m.lines[uint16((uint32(v0))>>lineBits)] = true",
		"memory_fill(mem, uint32(v0), v1, uint32(v2))":              "m.Mark(uint32(v0), uint32(v2))",
		"mem := m.memory":                                           "",
		"other := m.memory":                                         refused,
		"other := mem":                                              refused,
		"clear(mem[v0:v1])":                                         refused,
		"store128(mem, uint32(v0), v1)":                             refused,
		"store32(mem, load32(mem, uint32(v0)), uint32(v1))":         refused,
		"store32(m.memory, uint32(m.fn1()), uint32(v1))":            refused,
	} {
		out, err := markWrites([]byte("type Module struct {\n\tg0 int32\n}\n\t" + statement + "\n"))
		got := refused
		if err == nil {
			_, body, _ := strings.Cut(string(out), "\twritten\n}\n")
			got = strings.TrimSpace(strings.TrimSuffix(body, statement+"\n"))
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}
