package appcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/oldest"
	"synod/internal/cli/command"
	"synod/internal/script/bundle"
	"synod/internal/script/needs"
)

// needsOf does not check the bundle, because a rollback must stay possible.
func needsOf(bundleJSON []byte) (needs.List, bundle.Subtle, error) {
	var b bundle.Bundle
	if err := json.Unmarshal(bundleJSON, &b); err != nil {
		return nil, bundle.NoSubtle, err
	}
	list, err := b.Needs()
	return list, b.Subtle(), err
}

// noteNeeds says what an application needs, for commands that ask no node.
func noteNeeds(w io.Writer, bundleJSON []byte) error {
	list, subtle, err := needsOf(bundleJSON)
	if len(list) > 0 {
		fmt.Fprintf(w, "note: %s. CCF and older nodes cannot run it\n", list)
	}
	noteSubtle(w, subtle)
	return err
}

// checkNeeds returns an error while a node serves that is too old for this release, or cannot run an application.
// A node whose version is unknown gives a warning, and so does one on which crypto.subtle is weaker.
func checkNeeds(ctx context.Context, warn io.Writer, c *client.Client, bundleJSON []byte) error {
	list, subtle, err := needsOf(bundleJSON)
	if err != nil {
		return err
	}
	serving := command.ServingNodes(ctx, c, time.Minute)
	var ofCCF, unknown []string
	for _, n := range serving {
		// The client refuses only the node that gets the proposal, but each node runs the application.
		err := oldest.Check(n.Name, n.Version)
		if err != nil {
			return fmt.Errorf("%w; nothing was proposed", err)
		}
		switch {
		case needs.IsCCF(n.Version):
			ofCCF = append(ofCCF, n.String())
		case !needs.Known(n.Version):
			unknown = append(unknown, n.Name)
		}
	}
	lacking := command.NodesLacking(serving, list)
	if len(lacking) > 0 {
		return hint.Add(fmt.Errorf("%s. But %s; nothing was proposed", list, strings.Join(lacking, ", ")),
			"upgrade or retire these nodes, then deploy again")
	}
	if len(list) > 0 && len(unknown) > 0 {
		fmt.Fprintf(warn, "warning: %s. Cannot learn the version of %s: ask the operator. A node of CCF or an older one would respond with 500\n",
			list, strings.Join(unknown, ", "))
	}
	warnOfSubtle(warn, subtle, ofCCF, unknown)
	return ctx.Err()
}
