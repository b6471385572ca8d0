//go:build e2e

package verifiers

import "encoding/json"

// clientRows has the pins and the offline functions of the three clients. False responses to a call are in e2e/clients.
func clientRows() (rows []row) {
	for _, language := range []string{"Go", "TypeScript", "Python"} {
		expectations := map[string]string{"claims": "pay 900 EUR"}
		if language != "Go" { // where the transaction is a number, which cannot be empty
			expectations["transaction"] = "2.1"
		}
		add := func(operation string, k *kind, options map[string]string, claim func(*cell, any)) {
			rows = append(rows, row{name: language + " " + operation, kind: k, options: options, run: func(c *cell) {
				reply := c.ask(language, c.clientRequest(operation))
				c.claimWhole()
				if c.verdict == verified {
					claim(c, at(reply, "result"))
				}
			}})
		}
		add("connect", stateKind, map[string]string{"policy": ""}, (*cell).claimConnection)
		add("json_receipt", jsonReceiptKind, expectations, (*cell).claimReceipt)
		add("cose_receipt", coseReceiptKind, expectations, (*cell).claimReceipt)
		add("root", rootKind, nil, (*cell).claimRoot)
		add("fork", forkKind, nil, (*cell).claimFork)
	}
	return rows
}

func (c *cell) clientRequest(operation string) object {
	request := object{"operation": operation, "data": append([]byte{}, c.data...)}
	if !c.key.absent {
		request["certificate"] = c.key.text
	}
	if c.option != nil {
		request[c.option[0]] = c.option[1]
	}
	switch operation {
	case "connect":
		request["url"], request["state"] = c.url, c.stateFile()
	case "root":
		// The functions take the parts of the response. The root keeps its bytes, with any repeated names.
		var response struct {
			Root  json.RawMessage
			Proof []string
		}
		_ = json.Unmarshal(c.data, &response) // then the client gets no root
		request["data"], request["proof"] = append([]byte{}, response.Root...), append([]string{}, response.Proof...)
		request["older"] = string(encode(c.olderRoot()))
	}
	return request
}

func (c *cell) claimConnection(connection any) {
	c.claimTrusted(textAt(connection, "fingerprint"))
	c.claimRoot(at(connection, "root"))
}
