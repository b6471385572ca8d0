// Command etcd-bench is an etcd server, and a load on one by etcd's own client,
// for synod bench to compare with. It is a module of its own, so that nothing of
// ours depends on etcd's server.
//
//	etcd-bench serve …                etcd, with its own flags
//	etcd-bench load --endpoints … …   puts in a closed loop; see package peerload
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdmain"

	peerload "synod/tools/peer-load"
)

func main() {
	peerload.Peer{Name: "etcd-bench", Serve: serve, Leader: findLeader, Connect: connect}.Main()
}

func serve(args []string) error {
	etcdmain.Main(append([]string{"etcd"}, args...))
	return nil
}

func dial(config *tls.Config, endpoints ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{TLS: config, Endpoints: endpoints, DialTimeout: peerload.StartMax})
}

func connect(config *tls.Config, endpoint string) (peerload.Client, error) {
	c, err := dial(config, endpoint)
	if err != nil {
		return peerload.Client{}, err
	}
	put := func(key, value string) error {
		_, err := c.Put(context.Background(), key, value)
		return err
	}
	get := func(key string) error {
		_, err := c.Get(context.Background(), key)
		return err
	}
	return peerload.Client{Close: c.Close, Put: put, Get: get}, nil
}

// findLeader waits until the members have a leader, and says which it is.
func findLeader(config *tls.Config, endpoints []string) (int, error) {
	c, err := dial(config, endpoints...)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), peerload.StartMax)
	defer cancel()
	for {
		for i, endpoint := range endpoints {
			status, err := c.Status(ctx, endpoint)
			if err == nil && status.Leader != 0 && status.Leader == status.Header.MemberId {
				return i, nil
			}
		}
		select {
		case <-ctx.Done():
			return 0, errors.New("the cluster has no leader")
		case <-time.After(20 * time.Millisecond):
		}
	}
}
