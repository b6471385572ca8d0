package jobs

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
)

// The phases of a table's job.
const (
	PhaseCheck   = "check"
	PhaseFailed  = "failed"
	PhaseRewrite = "rewrite"
)

// FailedAdvice is for a table's job in PhaseFailed.
const FailedAdvice = "Some rows do not pass the job's check, so it has changed no row. " +
	"List them with the table's failures(). Then mend them, deploy corrected code, or roll back. " +
	"If a rollback has left rows of a newer version, deploy the newer code again"

// tableJob matches the names that synod:db gives the jobs of tables.
var tableJob = regexp.MustCompile(`^(public-)?table[.-]`)

// Progress is how far a table's job has come. It is zero for other jobs, and for bundles of 0.4.0.
type Progress struct {
	Phase   string `json:"phase,omitempty"`
	Percent *int   `json:"percent,omitempty"` // within the phase
}

// progressOf returns zero unless the application's values are valid. Progress is only shown, so a
// phase that this release does not know must not keep the job from running.
func progressOf(phase, percent any) Progress {
	name, _ := phase.(string)
	number, isNumber := percent.(float64)
	isPercent := isNumber && number >= 0 && number <= 100 && number == math.Trunc(number)
	if !isPercent || !slices.Contains([]string{PhaseCheck, PhaseFailed, PhaseRewrite}, name) {
		return Progress{}
	}
	return Progress{Phase: name, Percent: new(int(number))}
}

// Text returns words such as "checking rows, 40%", or "" for the zero value.
func (p Progress) Text() string {
	switch p.Phase {
	case PhaseCheck:
		return fmt.Sprintf("checking rows, %d%%", *p.Percent)
	case PhaseRewrite:
		return fmt.Sprintf("rewriting rows, %d%%", *p.Percent)
	case PhaseFailed:
		return "some rows fail the check"
	}
	return ""
}

// explain adds the progress to the error of a step.
func (p Progress) explain(err error) error {
	switch p.Phase {
	case "":
		return err
	case PhaseFailed:
		return fmt.Errorf("%w. %s", err, FailedAdvice)
	}
	return fmt.Errorf("%w (%s)", err, p.Text())
}

// Migrations returns the jobs of tables that have not ended. It takes no step.
func Migrations(ctx context.Context, node Node) ([]Job, error) {
	all, err := List(ctx, node)
	return slices.DeleteFunc(all, func(job Job) bool { return !job.Due || job.Phase == "" }), err
}

// UnbegunTables returns the jobs of tables that are due, and may have had no step.
func UnbegunTables(ctx context.Context, node Node) ([]Job, error) {
	all, err := List(ctx, node)
	return slices.DeleteFunc(all, func(job Job) bool {
		hasBegun := job.Phase != "" && (job.Phase != PhaseCheck || *job.Percent > 0)
		return !job.Due || hasBegun || !tableJob.MatchString(job.Name)
	}), err
}

// BeginTables takes one step of each of the UnbegunTables. With that step, a table records its defaults.
func BeginTables(ctx context.Context, node Node) error {
	unbegun, err := UnbegunTables(ctx, node)
	if err != nil {
		return err
	}
	for _, job := range unbegun {
		_, _, err = step(ctx, node, job.Name)
		if err != nil {
			return fmt.Errorf("the job %s: %w", job.Name, err)
		}
	}
	return nil
}

// HasFailed reports whether one of some migrations cannot end by itself.
func HasFailed(migrations []Job) bool {
	return slices.ContainsFunc(migrations, func(job Job) bool { return job.Phase == PhaseFailed })
}

// Standing describes migrations, in words that change when one of them advances.
func Standing(migrations []Job) string {
	texts := make([]string, len(migrations))
	for i, job := range migrations {
		texts[i] = fmt.Sprintf("%s (%s)", job.Name, job.Text())
	}
	return strings.Join(texts, ", ")
}
