package appcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/script/jobs"
)

// jobProgressEvery is the time between two lines about a running job.
const jobProgressEvery = 2 * time.Second

// jobReport prints what synod app jobs does.
type jobReport struct {
	env     *command.Env
	printer *command.Printer
	shown   map[string]time.Time // when a running job had its last line
}

// jobResult is how far a job has come.
type jobResult struct {
	Name  string `json:"name"`
	Steps int    `json:"steps"`
	Done  bool   `json:"done"`
	Error string `json:"error,omitempty"`
	jobs.Progress
}

func resultOf(e jobs.Event) jobResult {
	result := jobResult{Name: e.Job, Steps: e.Steps, Done: e.Done, Progress: e.Progress}
	if e.Err != nil {
		result.Error = e.Err.Error()
	}
	return result
}

func (r jobResult) String() string {
	steps := command.Counted(r.Steps, "step")
	switch {
	case r.Done:
		return fmt.Sprintf("%s: done in %s", r.Name, steps)
	case r.Error != "":
		return fmt.Sprintf("%s: failed after %s", r.Name, steps)
	case r.Phase != "":
		return fmt.Sprintf("%s: %s so far (%s)", r.Name, steps, r.Text())
	}
	return fmt.Sprintf("%s: %s so far", r.Name, steps)
}

func (r *jobReport) list(ctx context.Context, node jobs.Node) error {
	all, err := jobs.List(ctx, node)
	if err != nil {
		return err
	}
	for _, job := range all {
		if job.Phase == jobs.PhaseFailed {
			command.Warn(r.env, "%s: %s", job.Name, jobs.FailedAdvice)
		}
	}
	return command.PrintList(r.printer, all, []string{"job", "due"}, func(job jobs.Job) []string {
		switch {
		case job.Due && job.Phase != "":
			return []string{job.Name, "now (" + job.Text() + ")"}
		case job.Due:
			return []string{job.Name, "now"}
		case job.NextMS == nil:
			return []string{job.Name, "no"}
		}
		next := time.Duration(*job.NextMS) * time.Millisecond
		return []string{job.Name, "in " + next.Round(time.Second).String()}
	})
}

// drain prints one result at the end, also after a failure.
func (r *jobReport) drain(ctx context.Context, o jobs.Options) error {
	last := map[string]jobResult{}
	o.OnEvent = func(e jobs.Event) {
		r.showProgress(e)
		if e.Job != "" {
			last[e.Job] = resultOf(e)
		}
	}
	failed := jobs.Drain(ctx, o)
	results := []jobResult{}
	text := ""
	for _, name := range slices.Sorted(maps.Keys(last)) {
		results = append(results, last[name])
		text += last[name].String() + "\n"
	}
	verdict := "no job is due"
	if failed != nil {
		verdict = "not all jobs are done"
	}
	if errors.As(failed, new(*synod.Error)) {
		failed = hint.Add(failed, "members find a job's exception under Application > Requests in the portal, or in GET /node/requests")
	}
	err := r.printer.Line(map[string]any{"jobs": results}, "%s%s", text, verdict)
	return errors.Join(failed, err)
}

// watch prints a line whenever a job ends or fails.
func (r *jobReport) watch(ctx context.Context, o jobs.Options) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	o.OnEvent = func(e jobs.Event) {
		r.showProgress(e)
		switch {
		case r.printer.WantsJSON() && (e.Done || e.Err != nil):
			err = r.printer.JSONLine(resultOf(e))
		case e.Err != nil:
			command.Warn(r.env, "%s", e.Err)
		case e.Done:
			_, err = fmt.Fprintln(r.printer.Out, resultOf(e))
		}
		if err != nil {
			cancel()
		}
	}
	jobs.Watch(ctx, o)
	return err
}

func (r *jobReport) showProgress(e jobs.Event) {
	if e.Done || e.Err != nil {
		delete(r.shown, e.Job)
		return
	}
	if time.Since(r.shown[e.Job]) >= jobProgressEvery {
		r.shown[e.Job] = time.Now()
		_, _ = fmt.Fprintln(r.env.Stderr, resultOf(e))
	}
}
