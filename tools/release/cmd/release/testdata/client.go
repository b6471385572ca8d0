// The Go client's part of job.sh: "append METHOD PATH BODY" saves a receipt, and "verify" checks it offline.
package main

import (
	"context"
	"errors"
	"log"
	"os"

	"synod/client"
	"synod/receipt"
)

const saved = "go.cose"

func main() {
	var err error
	if os.Args[1] == "append" {
		err = write(os.Args[2], os.Args[3], os.Args[4])
	} else {
		err = verify()
	}
	if err != nil {
		log.Fatal(err)
	}
}

func write(method, path, body string) error {
	ctx, user := context.Background(), os.Getenv("SYNOD_USER")
	service, err := client.Connect(ctx, os.Getenv("SYNOD_URL"), client.WithPolicyFile(os.Getenv("POLICY")),
		client.WithServiceCertificateFile(os.Getenv("SYNOD_SERVICE_CERT")), client.WithClientCertificateFiles(user+"_cert.pem", user+"_privk.pem"))
	if err != nil {
		return err
	}
	defer service.Close()
	result, err := service.Call(ctx, client.Request{Method: method, Path: path, Body: []byte(body)})
	if err != nil {
		return err
	}
	return os.WriteFile(saved, result.Receipt.Bytes, 0o600)
}

func verify() error {
	body, err := os.ReadFile(saved)
	if err != nil {
		return err
	}
	err = check(body)
	if err != nil {
		return err
	}
	body[len(body)-1] ^= 1
	if check(body) == nil {
		return errors.New("the client has accepted a changed receipt")
	}
	return nil
}

func check(body []byte) error {
	certificate, err := os.ReadFile(os.Getenv("SYNOD_SERVICE_CERT"))
	if err != nil {
		return err
	}
	parsed, err := receipt.ParseCOSE(body)
	if err != nil {
		return err
	}
	_, err = parsed.Verify(receipt.Options{ServiceCert: certificate})
	return err
}
