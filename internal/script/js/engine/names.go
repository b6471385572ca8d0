package engine

// QuickJS finds the variables and exports of a module by searching lists from their start. So the
// time to load a module grows with the square of its names. Before each such loop, the translated
// code asks an index how many entries it may pass over. The loop does the rest as before.

// A nameList is a type of list: where its owner has the array and the count, the size of an
// entry, and where an entry has its name.
type nameList struct{ array, count, size, name int32 }

var (
	globalVars    = &nameList{236, 228, 16, 12} // of JSFunctionDef
	closureVars   = &nameList{304, 296, 8, 4}   // of JSFunctionDef
	exportEntries = &nameList{24, 28, 20, 16}   // of JSModuleDef
	exportedNames = &nameList{12, 20, 12, 0}    // of GetExportNamesState
)

const (
	// indexedMin entries do not fit into a block of an arena. So their array goes back by free.
	indexedMin = 96
	// searchesFirst searches of a list cost about as much as its index.
	searchesFirst = 16
	// The atoms <var>, <arg_var> and <with>. Searches for any name also act on these.
	firstScopeObject, lastScopeObject = 86, 88
)

// nameIndex is the index of one array. Entries are only added, and keep their names.
type nameIndex struct {
	searches int
	count    int32           // entries in first
	first    map[int32]int32 // by name
	stop     int32           // entries before the first scope object
}

// indexes are by the address of their array's block.
type indexes struct{ byBlock map[int32]*nameIndex }

// ForgetIndexes must be called when the host has replaced the memory's content.
func (x *indexes) ForgetIndexes() { x.byBlock = nil }

// freed is called by free: another array may get the address.
func (x *indexes) freed(block int32) {
	if len(x.byBlock) > 0 {
		delete(x.byBlock, block)
	}
}

// before returns a number of entries at the start of a list that do not have a name.
func (m *Module) before(l *nameList, owner, name int32) int32 {
	array, count := m.word(owner+l.array), m.word(owner+l.count)
	if count < indexedMin {
		return 0
	}
	x := m.byBlock[array-blockHeader]
	if x == nil {
		if m.byBlock == nil {
			m.byBlock = map[int32]*nameIndex{}
		}
		x = &nameIndex{first: map[int32]int32{}}
		m.byBlock[array-blockHeader] = x
	}
	if x.searches++; x.searches <= searchesFirst {
		return 0
	}
	for ; x.count < count; x.count++ {
		atom := m.word(array + x.count*l.size + l.name)
		if _, ok := x.first[atom]; !ok {
			x.first[atom] = x.count
		}
		if x.stop == x.count && (atom < firstScopeObject || atom > lastScopeObject) {
			x.stop++
		}
	}
	if i, ok := x.first[name]; ok {
		return min(i, x.stop)
	}
	return x.stop
}
