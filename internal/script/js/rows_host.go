package js

import (
	"encoding/hex"

	"synod"
	"synod/app"
	"synod/internal/script/js/engine"
	"synod/internal/script/rows"
)

const (
	// workPerPoll is the work, in bytes, after which a function of ccf.rows1 looks at the time limit. No script
	// runs meanwhile, so the engine does not.
	workPerPoll = 512 << 10
	// workPerStep is what any step counts as, however few bytes it has.
	workPerStep = 128
	// parsedGrowth bounds how much more memory a description takes than its JSON.
	parsedGrowth = 64
	// descriptionKeptMax is small, because no limit counts what an instance keeps between calls.
	descriptionKeptMax = 8 << 10
)

// spend ends the call if its time is up.
func (v *vm) spend(bytes int) {
	c := v.call
	c.work += bytes + workPerStep
	if c.work < workPerPoll {
		return
	}
	c.work = 0
	if v.hostInterrupt() != 0 {
		panic(engine.ErrKilled)
	}
}

// hold ends the call if a result that Go is building is larger than the script's heap, or the node lacks room for it.
func (v *vm) hold(bytes int) {
	if int64(bytes) > min(v.call.limits.HeapBytes, heapMax) {
		panic(errNoMemory)
	}
	v.countWrites(v.call.written + bytes)
}

// rowsHost gives package rows what ccf.kv gives a script, with the same permissions and limits.
type rowsHost struct {
	v                *vm
	c                *call
	compute, upgrade value // functions of the module
	hasThrown        bool
}

// fail throws an exception, and leaves the host function at once; see opOfTable.
func (h *rowsHost) fail(kind errorKind, message string) {
	h.v.throw(kind, "%s", message)
	h.leave()
}

func (h *rowsHost) leave() {
	h.hasThrown = true
	panic("a function of ccf.rows1 has thrown")
}

// text reads an argument. It takes only strings, so no script runs.
func (h *rowsHost) text(x value) []byte {
	if !isString(x) {
		h.fail(typeError, "Argument must be a string")
	}
	b, ok := h.v.textBytes(x)
	if !ok {
		h.leave()
	}
	h.Spend(len(b))
	return b
}

func (h *rowsHost) hex(x value) []byte {
	b, err := hex.AppendDecode([]byte{}, h.text(x))
	if err != nil {
		h.fail(typeError, "Argument must be hexadecimal")
	}
	return b
}

// table parses a description, unless it is the one that the instance has used last.
func (h *rowsHost) table(x value) *rows.Table {
	v, text := h.v, h.text(x)
	if v.described != nil && v.description == string(text) {
		return v.described
	}
	h.Hold(len(text) * parsedGrowth)
	t, err := rows.ParseTable(text)
	if err != nil {
		h.fail(typeError, "synod:db: "+err.Error())
	}
	if len(text) <= descriptionKeptMax {
		v.described, v.description = t, bytesAsString(text)
	}
	return t
}

func (h *rowsHost) permit(method, mapName string, need permission, bytes int) {
	h.Spend(len(mapName) + bytes)
	if !h.v.permits(h.c, method, mapName, permissionFor(h.c.access, mapName), need) {
		h.leave()
	}
}

func (h *rowsHost) Get(mapName string, key []byte) (value []byte, ok bool) {
	h.permit("get", mapName, permitRead, len(key))
	h.v.outsideDo(func() { value, ok = h.c.tx.Get(mapName, key) })
	return value, ok
}

func (h *rowsHost) Range(mapName string, from, to []byte, reverse bool, limit int) (entries []rows.Entry) {
	h.permit("range", mapName, permitRead, len(from)+len(to))
	if string(from) >= string(to) {
		return nil
	}
	collect := func(key, value []byte) bool {
		if entries == nil {
			entries = make([]rows.Entry, 0, min(limit, 64))
		}
		entries = append(entries, rows.Entry{Key: key, Value: value})
		return len(entries) < limit
	}
	var err error
	h.v.outsideDo(func() {
		if reverse {
			err = app.RangeReverse(h.c.tx, mapName, from, to, collect)
		} else {
			h.c.tx.Range(mapName, from, to, collect)
		}
	})
	if err != nil {
		h.fail(internalError, "range: "+err.Error())
	}
	h.Spend(len(entries) * workPerStep)
	return entries
}

func (h *rowsHost) VersionOfPreviousWrite(mapName string, key []byte) (seqno synod.SeqNo, ok bool) {
	h.permit("getVersionOfPreviousWrite", mapName, permitRead, len(key))
	h.v.outsideDo(func() { seqno, ok = h.c.tx.VersionOfPreviousWrite(mapName, key) })
	return seqno, ok
}

func (h *rowsHost) Put(mapName string, key, value []byte) {
	h.permitWrite("set", mapName, len(key)+len(value))
	h.v.outsideDo(func() { h.c.tx.Put(mapName, key, value) })
}

// Delete counts its key as written, because one stored row can name very many entries.
func (h *rowsHost) Delete(mapName string, key []byte) {
	h.permitWrite("delete", mapName, len(key))
	h.v.outsideDo(func() { h.c.tx.Delete(mapName, key) })
}

func (h *rowsHost) permitWrite(method, mapName string, bytes int) {
	h.permit(method, mapName, permitWrite, bytes)
	if !h.v.countWrite(h.c, bytes) {
		h.leave()
	}
}

func (h *rowsHost) Spend(bytes int) { h.v.spend(bytes) }

func (h *rowsHost) Hold(bytes int) { h.v.hold(bytes) }

func (h *rowsHost) Compute(row []byte) ([]byte, bool) {
	return h.callBack(h.compute, row, valUndef, valUndef)
}

func (h *rowsHost) Upgrade(row []byte, version int64, key []byte) ([]byte, bool) {
	return h.callBack(h.upgrade, row, h.v.newNumber(float64(version)), h.v.newHex(key))
}

// callBack gives a function the value of a row, and takes ownership of the other arguments. If anything throws, the
// module takes the row itself, and so gets the exception again.
func (h *rowsHost) callBack(f value, row []byte, second, third value) ([]byte, bool) {
	v := h.v
	h.Spend(len(row))
	parsed := v.parseJSON(bytesAsString(row), v.json)
	result := valExc
	if !isException(parsed) && !isException(third) {
		result = v.invoke(f, parsed, second, third)
	}
	v.free(parsed)
	v.free(third)
	return v.takeText(result)
}

// takeText frees a value, and returns its bytes if it is a string. It drops an exception, but ends the call after an
// interrupt.
func (v *vm) takeText(x value) (text []byte, ok bool) {
	hasThrown := isException(x)
	if isString(x) {
		text, ok = v.textBytes(x)
		hasThrown = !ok
	}
	v.free(x)
	if hasThrown {
		v.free(v.g.GetException(v.ctx))
	}
	v.effect()
	return text, ok
}
