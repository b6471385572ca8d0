package portal

import (
	"context"
	"net/http"

	"synod"
	"synod/internal/consortium/todo"
	"synod/internal/managed/model"
	"synod/internal/managed/votes"
)

type tasksView struct {
	// Tasks has those of all members. Only a browser knows whose keys it holds.
	Tasks   []todo.Task      `json:"tasks"`
	Members []synod.MemberID `json:"memberIds"`
	// Incomplete says why there may be more.
	Incomplete string `json:"incomplete,omitempty"`
}

// tasks responds with what waits for the members of a network.
func (p *Portal) tasks(_ http.ResponseWriter, r *http.Request, n model.Network) (*tasksView, error) {
	address, err := addressOf(n, "primary")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), previewTimeout)
	defer cancel()
	c, err := p.dial(ctx, n, address)
	if err != nil {
		return nil, err
	}
	var in *todo.Input
	electorate, err := p.electorate(r.WithContext(ctx), n, c)
	if err == nil {
		in, err = votes.ReadTasks(ctx, n, c, electorate)
	}
	if in == nil {
		return nil, &problem{http.StatusBadGateway, "NodeUnreachable", "Cannot read the members' tasks from a node: " + err.Error()}
	}
	view := &tasksView{Tasks: append([]todo.Task{}, todo.List(in)...), Members: []synod.MemberID{}}
	for _, m := range in.Members {
		view.Members = append(view.Members, m.ID)
	}
	if err != nil {
		view.Incomplete = err.Error()
	}
	return view, nil
}
