// The client of signing_in.py that uses franz-go: signing_in ADDRESS MECHANISM PASSWORD
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func main() {
	certificate, err := os.ReadFile("broker.pem")
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	auth := scram.Auth{Zid: "shop", User: "shop", Pass: os.Args[3]}
	mechanism := auth.AsSha256Mechanism()
	if os.Args[2] == "SCRAM-SHA-512" {
		mechanism = auth.AsSha512Mechanism()
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.DialTLSConfig(&tls.Config{RootCAs: roots}), kgo.SASL(mechanism))
	check(err)
	defer client.Close()
	check(client.Ping(context.Background()))
	value, err := io.ReadAll(os.Stdin)
	check(err)
	check(client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: value}).FirstErr())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
