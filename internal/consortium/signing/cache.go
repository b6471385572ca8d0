package signing

import (
	"reflect"

	"synod/internal/base/memo"
)

// parsed has valid records by their text. One vote reads a member's records a dozen times, and each recovery
// makes them longer.
var parsed memo.Cache[Records]

// ParseRecords reads what Encode has returned. Only nil stands for a member without records: an empty
// or damaged text must not let a member sign a second history.
func ParseRecords(text []byte) (*Records, error) {
	if text == nil {
		return &Records{Version: RecordsVersion}, nil
	}
	all, err := parsed.Get(text, func() (Records, error) { return parseRecords(text) })
	if err != nil {
		return nil, err
	}
	unshare(reflect.ValueOf(&all).Elem()) // a decision changes its records, also if it then fails
	return &all, nil
}

// unshare replaces all that a value points to by copies. Records have no maps, interfaces or unexported fields.
func unshare(v reflect.Value) {
	kind := v.Kind()
	switch {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			unshare(v.Field(i))
		}
	case kind == reflect.Pointer && !v.IsNil():
		own := reflect.New(v.Type().Elem())
		own.Elem().Set(v.Elem())
		v.Set(own)
		unshare(own.Elem())
	case kind == reflect.Slice && !v.IsNil():
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range v.Len() {
			unshare(v.Index(i))
		}
	}
}
