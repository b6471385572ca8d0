package app

import "time"

// scriptTime is how long scripts have run in one attempt, and their time limit.
type scriptTime struct{ used, limit time.Duration }

// AddScriptTime records a run of a script under a time limit. It is for the script engine.
func (c *Context) AddScriptTime(used, limit time.Duration) {
	c.script.used += used
	c.script.limit = limit
}

// ScriptTime returns how long scripts have run, and the last one's limit; zeros if none has. It is for
// front ends, where all attempts of a request share the limit.
func (c *Context) ScriptTime() (used, limit time.Duration) { return c.script.used, c.script.limit }
