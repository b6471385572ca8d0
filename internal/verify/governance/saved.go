package governance

import (
	"bytes"
	"encoding/json"
	"errors"

	"synod"
	"synod/internal/consortium/readers"
	"synod/internal/store/kv"
	"synod/internal/verify/ledgercheck"
)

// saved is the state of a replay in a checkpoint (docs/compatibility.md). It has each field of replay that outlasts a transaction.
type saved struct {
	Tables  []savedTable  `json:"tables"`
	Report  *Report       `json:"report"`
	Readers readers.Saved `json:"readers"`
	List    list          `json:"list"`
	Ages    ages          `json:"ages"`

	Signed     map[string]bool `json:"signed"`
	Recent     []string        `json:"recent"`
	LastRoot   string          `json:"last_root"`
	SecretFrom synod.SeqNo     `json:"secret_from"`
	Resumes    bool            `json:"resumes"`
	Window     bool            `json:"window"`
	COSE       bool            `json:"cose"`
	Counted    bool            `json:"counted"`
}

type savedTable struct {
	Name    string      `json:"name"`
	Version synod.SeqNo `json:"version"`
	Rows    []savedRow  `json:"rows"`
}

type savedRow struct {
	Key     []byte      `json:"key"`
	Value   []byte      `json:"value"`
	Version synod.SeqNo `json:"version"` // a constitution can read it
}

// save is ledgercheck.Options.VisitState.
func (r *replay) save() ([]byte, error) {
	s := saved{
		Report: r.report, Readers: r.readers.Save(), List: r.list, Ages: r.ages, Signed: r.signed, Recent: r.recent, LastRoot: r.lastRoot,
		SecretFrom: r.secretFrom, Resumes: r.resumes, Window: r.window, COSE: r.cose, Counted: r.counted,
	}
	tx := r.store.Begin()
	defer tx.Release()
	tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
		s.Tables = append(s.Tables, savedTable{Name: name, Version: version})
		return true
	})
	for i := range s.Tables {
		table := &s.Tables[i]
		tx.EachKey(table.Name, func(key, value []byte, version synod.SeqNo) bool {
			table.Rows = append(table.Rows, savedRow{bytes.Clone(key), bytes.Clone(value), version})
			return true
		})
	}
	return json.Marshal(s)
}

// restore gives a new replay the state in a checkpoint.
func (r *replay) restore(from *ledgercheck.Checkpoint) error {
	if from.Visited == nil {
		return errors.New("its runs have not replayed governance")
	}
	var s saved
	err := json.Unmarshal(from.Visited.State, &s)
	if err != nil {
		return err
	}
	if s.Report == nil || s.Signed == nil || s.List.Terms == nil || s.List.Blocks == nil {
		return errors.New("its state of governance is incomplete")
	}
	r.report = s.Report
	r.readers = s.Readers.Restore()
	r.list = s.List
	r.ages = s.Ages
	r.signed = s.Signed
	r.recent = s.Recent
	r.lastRoot = s.LastRoot
	r.secretFrom = s.SecretFrom
	r.resumes = s.Resumes
	r.window = s.Window
	r.cose = s.COSE
	r.counted = s.Counted
	loader := r.store.Load()
	for _, table := range s.Tables {
		err = table.load(loader)
		if err != nil {
			return err
		}
	}
	loader.Finish(from.After)
	return nil
}

func (t savedTable) load(loader *kv.Loader) error {
	err := loader.Map(t.Name, t.Version)
	if err != nil {
		return err
	}
	for _, row := range t.Rows {
		err = loader.Put(row.Key, row.Value, row.Version)
		if err != nil {
			return err
		}
	}
	return nil
}
