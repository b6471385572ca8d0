package engine

import "testing"

func TestIndexFindsTheFirstEntry(t *testing.T) {
	const owner, array, count, base = 0, 1024, 200, 1000
	m := &Module{}
	m.memory = make([]byte, 1<<16)
	l := closureVars
	set := func(at, v int32) { store32(m.memory, uint32(at), uint32(v)) }
	name := func(i, atom int32) { set(array+i*l.size+l.name, atom) }
	want := func(atom, entries int32) {
		t.Helper()
		var got int32
		for range searchesFirst + 1 {
			got = m.before(l, owner, atom)
		}
		if got != entries {
			t.Errorf("%d entries before %d, want %d", got, atom, entries)
		}
	}
	set(owner+l.array, array)
	set(owner+l.count, count)
	for i := range int32(count) {
		name(i, base+i%150)
	}
	want(base+20, 20)
	want(base+149, 149)
	want(1, count)

	name(count, lastScopeObject)
	name(count+1, 1)
	set(owner+l.count, count+2)
	want(1, count)

	name(5, 2)
	m.freed(array - blockHeader)
	want(2, 5)
	name(4, 2)
	m.ForgetIndexes()
	want(2, 4)
}
