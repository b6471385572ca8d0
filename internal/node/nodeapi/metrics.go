package nodeapi

import (
	"encoding/json"

	"synod/app"
	"synod/internal/node/series"
)

// apiPrometheus answers in Prometheus's text format. It reads the JSON of three endpoints that
// everybody may call, as the managed service does. So it cannot show more than they do.
func (n *API) apiPrometheus(c *app.Context) error {
	js, err := n.Engine.Metrics(c.Tx())
	if err != nil {
		return err
	}
	text, err := json.Marshal(series.Answers{Metrics: n.metrics(), Consensus: n.consensus(), JS: js})
	if err != nil {
		return err
	}
	var answers series.Answers
	if err := json.Unmarshal(text, &answers); err != nil {
		return err
	}
	c.Bytes(series.ContentType, series.Text(answers.Samples()))
	return nil
}
