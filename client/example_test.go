package client_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"synod/client"
)

// A user's program: write, and return only when the write is committed on a
// majority's disks, with the receipt in hand.
func ExampleDial() {
	service, err := os.ReadFile("service_cert.pem")
	if err != nil {
		fmt.Println("first start a service, for instance with synod sandbox")
		return
	}
	cert, _ := os.ReadFile("user0_cert.pem")
	key, _ := os.ReadFile("user0_privk.pem")
	c, err := client.Dial("https://127.0.0.1:8000",
		client.WithServiceCertificate(service), client.WithClientCertificate(cert, key))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	resp, err := c.Do(ctx, client.Request{
		Method: "POST", Path: "/app/log/public",
		Body: []byte(`{"id":1,"msg":"Hello"}`), Wait: client.WaitReceipt,
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(resp.TxID, resp.TxStatus)
	// Output: first start a service, for instance with synod sandbox
}

// The first verified write.
func ExampleConnect() {
	result, err := firstWrite(context.Background())
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Println("first start a service, for instance with synod sandbox")
		return
	}
	if err != nil {
		fmt.Println(client.StageOf(err), err)
		return
	}
	fmt.Println(result.TxID, "is committed under the root of", result.Receipt.Root.TxID)
	// Output: first start a service, for instance with synod sandbox
}

func firstWrite(ctx context.Context) (*client.Result, error) {
	service, err := client.Connect(ctx, "https://127.0.0.1:8000", client.WithServiceCertificateFile("sb/service_cert.pem"),
		client.WithClientCertificateFiles("sb/user0_cert.pem", "sb/user0_privk.pem"), client.WithStateFile("state.json"))
	if err != nil {
		return nil, err
	}
	defer service.Close()
	return service.Write(ctx, "/app/log/public", map[string]any{"id": 1, "msg": "Hello"}, nil)
}
