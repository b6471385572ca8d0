//go:build js && wasm

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"syscall/js"
	"time"

	"synod/internal/consortium/signing"
	"synod/internal/trust/evidence"
)

// round is one call about a task that needs a node's responses. The verifier has no network: it names the
// paths that it lacks, and the page calls it again with the same nonce and their responses.
type round struct {
	evidence.Gatherer
	Task  string          `json:"task"`
	Input json.RawMessage `json:"input"`
	// Time and Nonce are the same in all rounds of a task.
	Time  time.Time `json:"time"`
	Nonce string    `json:"nonce"`
	// Abandon ends a task for which the page cannot get a response.
	Abandon bool `json:"abandon"`
}

// errMissing ends a round. No user sees it.
var errMissing = errors.New("a response is missing")

// get returns the body of a response. If the node has refused the request, the error is a *synod.Error.
func (r *round) get(path string) ([]byte, error) {
	body, err := r.Get(path)
	if body == nil && err == nil {
		return nil, errMissing
	}
	return body, err
}

func (r *round) getJSON(path string, out any) error {
	body, err := r.get(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
}

// run has the tasks of portal/src/trust/tasks.ts.
func (r *round) run() (any, error) {
	switch r.Task {
	case "makeCharter":
		return withInput(r, makeCharter)
	case "checkCharter":
		return withInput(r, checkCharter)
	case "upgradeRules":
		return withInput(r, upgradeRules)
	case "givesOperatorAVote":
		return withInput(r, givesOperatorAVote)
	case "makeTrustFile":
		return withInput(r, makeTrustFile)
	case "addCode":
		return withInput(r, addCode)
	case "addEarlierKeys":
		return withInput(r, addEarlierKeys)
	case "follow":
		return withInput(r, follow)
	case "status":
		return withInput(r, readStatus)
	case "review":
		return withInput(r, review)
	case "nextStep":
		return withInput(r, nextStep)
	case "settles":
		return withInput(r, settles)
	case "changeBaseline":
		return withInput(r, changeBaseline)
	case "exportFile":
		return withInput(r, exportFile)
	case "importFile":
		return withInput(r, importFile)
	case "voteFor":
		return withInput(r, voteFor)
	case "succeed":
		return withInput(r, succeed)
	case "vote":
		return withInput(r, vote)
	case "notes":
		return withInput(r, checkNotes)
	case "confirmMembers":
		return withInput(r, confirmMembers)
	}
	return nil, fmt.Errorf("the verifier has no task %q", r.Task)
}

func withInput[In, Out any](r *round, task func(*round, In) (Out, error)) (any, error) {
	var in In
	err := json.Unmarshal(r.Input, &in)
	if err != nil {
		return nil, err
	}
	return task(r, in)
}

// task is suspended while the page reads a response. If it began again instead, it would verify all earlier
// responses again.
type task struct {
	*round
	resume  func() (need []string, waits bool)
	stop    func()
	outcome string
}

// tasks has the suspended ones, by nonce.
var tasks = map[string]*task{}

func newTask(first *round) *task {
	t := &task{round: first}
	t.resume, t.stop = iter.Pull(t.work)
	return t
}

// work sets the outcome, unless the task is abandoned.
func (t *task) work(waitFor func(paths []string) bool) {
	isWanted := true
	t.Fetch = func(path string) { isWanted = isWanted && waitFor([]string{path}) }
	for isWanted {
		t.Need = nil
		result, err := t.run()
		if len(t.Need) == 0 { // so that no result rests on a missing response
			t.outcome = outcomeOf(result, err)
			return
		}
		// The packages trust and charter cannot wait, so their tasks begin again.
		isWanted = isWanted && waitFor(t.Need)
	}
}

func outcomeOf(result any, err error) string {
	refusal, refused := errors.AsType[*signing.Error](err)
	switch {
	case refused:
		return encode(map[string]any{"refusal": refusal})
	case err != nil:
		return advised(err)
	}
	return encode(map[string]any{"result": result})
}

func runRound(_ js.Value, args []js.Value) any {
	r := &round{Gatherer: evidence.Gatherer{Responses: map[string]evidence.Response{}}}
	err := json.Unmarshal([]byte(args[0].String()), r)
	if err != nil {
		return failure(err)
	}
	t := tasks[r.Nonce]
	delete(tasks, r.Nonce)
	if t == nil {
		t = newTask(r)
	}
	if r.Abandon {
		t.stop()
		return encode(struct{}{})
	}
	maps.Copy(t.Responses, r.Responses)
	need, waits := t.resume()
	if !waits {
		return t.outcome
	}
	tasks[r.Nonce] = t
	return encode(map[string]any{"need": need})
}
