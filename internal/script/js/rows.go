package js

import (
	"encoding/hex"
	"encoding/json"
	"errors"

	"synod/internal/script/rows"
)

// rowsOps are ccf.rows1, with which synod:db leaves the work for each row to package rows. Their types are in
// internal/script/db/src/engine.d.ts.
var rowsOps = []hostOp{
	{"rows1.json", 1, rowsJSON},
	{"rows1.encode", 1, rowsEncode},
	{"rows1.decode", 1, rowsDecode},
	{"rows1.reads", 0, func(v *vm, _ *call, _ args) (value, bool) { return v.newNumber(float64(v.reads)), true }},
	opOfTable("write", 4, rowsWrite),
	opOfTable("store", 5, rowsStore),
	opOfTable("trial", 3, rowsTrial),
	opOfTable("page", 6, rowsPage),
	opOfTable("visit", 4, rowsVisit),
}

// opOfTable makes a host function whose first argument describes a table.
func opOfTable(name string, length int, run func(h *rowsHost, t *rows.Table, a args) value) hostOp {
	return hostOp{"rows1." + name, length, func(v *vm, c *call, a args) (result value, ok bool) {
		v.effect()
		if !a.want(length) {
			return valExc, false
		}
		h := &rowsHost{v: v, c: c}
		defer func() {
			if h.hasThrown {
				_ = recover() // it is that of fail
				result, ok = valExc, false
			}
		}()
		return owned(run(h, h.table(a.at(0)), a))
	}}
}

// rowsWrite returns how many rows it has written. It stops before one that is not usual.
func rowsWrite(h *rowsHost, t *rows.Table, a args) value {
	v := h.v
	list, mayReplace := a.at(1), a.at(2) == valTrue
	h.compute = a.at(3)
	if v.g.IsArray(list) == 0 {
		h.fail(typeError, "The rows must be an array")
	}
	for written := int32(0); ; written++ {
		row, isText := v.takeText(v.g.GetPropertyUint32(v.ctx, list, written))
		if !isText || !t.Write(h, row, mayReplace) {
			return v.newNumber(float64(written))
		}
	}
}

// rowsStore returns the size of the stored value, or undefined if a sum would be too large.
func rowsStore(h *rowsHost, t *rows.Table, a args) value {
	change := rows.Change{Key: h.hex(a.at(1)), Shares: h.text(a.at(3))}
	if a.at(2) != valUndef {
		change.Row = h.text(a.at(2))
	}
	from, isRewrite := numberOf(a.at(4))
	change.From, change.IsRewrite = int64(from), isRewrite
	return h.size(t.Store(h, change))
}

// rowsTrial is rowsStore for the copies of the sums that a check has.
func rowsTrial(h *rowsHost, t *rows.Table, a args) value {
	return h.size(t.Trial(h, rows.Change{Key: h.hex(a.at(1)), Shares: h.text(a.at(2))}))
}

func (h *rowsHost) size(size int, err error) value {
	if errors.Is(err, rows.ErrSumTooLarge) {
		return valUndef
	}
	if err != nil {
		h.fail(typeError, "synod:db: "+err.Error())
	}
	return h.v.newNumber(float64(size))
}

// rowsPage returns the rows' JSON and the position of the cursor, or undefined if a row is not usual.
func rowsPage(h *rowsHost, t *rows.Table, a args) value {
	limit, _ := numberOf(a.at(5)) // Page refuses 0
	page, ok := t.Page(h, rows.Query{
		Index: string(h.text(a.at(1))), From: h.hex(a.at(2)), To: h.hex(a.at(3)), Reverse: a.at(4) == valTrue, Limit: int(limit),
	})
	if !ok {
		return valUndef
	}
	last := valUndef
	if page.HasMore {
		last = h.v.newHex(page.Last)
	}
	return h.v.newArray(h.v.newString(bytesAsString(page.Rows)), last)
}

func rowsVisit(h *rowsHost, t *rows.Table, a args) value {
	var step struct {
		rows.Step
		Place string
	}
	text := h.text(a.at(1))
	h.Hold(len(text) * parsedGrowth)
	err := json.Unmarshal(text, &step)
	if err == nil {
		step.From, err = hex.DecodeString(step.Place)
	}
	if err != nil {
		h.fail(typeError, "The description of the step is malformed")
	}
	h.upgrade, h.compute = a.at(2), a.at(3)
	found := t.Visit(h, step.Step)
	result := map[string]any{"rows": found.Rows, "bytes": found.Bytes, "differs": found.Differs, "stale": append([]string{}, found.Stale...)}
	if found.HasNext {
		result["next"] = hex.EncodeToString(found.Next)
	}
	text, _ = json.Marshal(result) //nolint:errcheck // these types have no error
	return h.v.parseJSON(bytesAsString(text), h.v.json)
}

func (v *vm) newHex(b []byte) value { return v.newString(hex.EncodeToString(b)) }
