// Joins the election for a service without the library: go run wait.go NAME. In docs/protocol.md,
// section 12 describes the connection to the local node, and section 11.3 has the rules N1 to N9.
package main

import (
	"bufio"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

type object = map[string]any

// A message from the node.
type told struct {
	Type, Refused string
	Number, Token uint64
	Lasts         int64  `json:"lasts_us"`
	Cluster       string `json:"cluster_id"`
	End           bool
}

// The state of this program's claim on the service.
type holder struct {
	line    net.Conn
	number  uint64    // The number of the last request.
	askedAt time.Time // When that request was sent.
	token   uint64    // The fencing token of the last turn, or 0 if there was none.
	cluster string
	until   time.Time   // When our lease expires.
	killer  *time.Timer // Exits the process when the lease expires; nil without a lease.
}

func (h *holder) say(words object) {
	text, _ := json.Marshal(words)
	h.line.Write(append(text, '\n'))
}

func (h *holder) ask() {
	h.number++
	h.askedAt = time.Now()
	words := object{"type": "ask", "number": h.number, "is": "waits"}
	if h.killer != nil {
		words["is"], words["left_us"] = "runs", time.Until(h.until).Microseconds()
	}
	if h.token != 0 {
		words["token"], words["cluster_id"] = h.token, h.cluster
	}
	h.say(words)
}

func (h *holder) hear(it told) {
	if it.Refused != "" {
		fmt.Fprintln(os.Stderr, it.Refused)
	} else if it.Type == "node" || it.Type == "call" {
		h.ask()
	}
	if it.Type != "answer" || it.Number != h.number || it.Token == 0 {
		return
	}
	// The clock of the goose (the leader) can be 1% fast, and ours 1% slow (N2). Go uses
	// CLOCK_MONOTONIC, which a time daemon such as chrony can slow down by another 10%.
	until := h.askedAt.Add(time.Duration(it.Lasts*99/101*9/10-1000) * time.Microsecond)
	if h.killer == nil && (it.Token > h.token || it.Cluster != h.cluster) {
		h.token, h.cluster, h.until = it.Token, it.Cluster, until
		h.killer = time.AfterFunc(time.Until(until), func() { os.Exit(1) })
		fmt.Println("starting with token", h.token)
	} else if h.killer != nil && it.Token == h.token && until.After(h.until) {
		h.until = until
		h.killer.Reset(time.Until(until))
	}
	if it.End && h.killer != nil {
		fmt.Println("stopped") // Everything that the work started must have stopped by now.
		h.killer.Stop()
		h.killer = nil
		h.ask()
	}
}

// Talks to the node until the connection closes.
func (h *holder) talk(hello object) {
	lines := make(chan told)
	go func(text *bufio.Scanner) {
		defer close(lines)
		for text.Scan() {
			var it told
			json.Unmarshal(text.Bytes(), &it)
			lines <- it
		}
	}(bufio.NewScanner(h.line))
	h.say(hello)
	for {
		pause := time.Hour // A spare need not poll, because the node calls it.
		if h.killer != nil {
			pause = time.Until(h.until) / 8
		}
		select {
		case it, ok := <-lines:
			if !ok {
				return
			}
			h.hear(it)
		case <-time.After(pause):
			h.ask()
		}
	}
}

func main() {
	name := os.Args[1]
	run := make([]byte, 16)
	rand.Read(run)
	hello := object{"type": "runner", "protocol": []int{1, 1}, "version": "wait.go",
		"run": fmt.Sprintf("%x", run), "name": name, "priority": 100}
	port := os.Getenv("DUCK_PORT")
	if port == "" {
		port = "4001"
	}
	paths := []string{"/run/duckduckgoose/" + port + ".sock"}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		paths = append(paths, dir+"/duckduckgoose/"+port+".sock")
	}
	if dir := os.Getenv("DUCK_DATA"); dir != "" {
		paths = append(paths, dir+"/runners.sock")
	}
	hint := "this program needs a local node in the same cluster as the other replicas"
	// `run --warm` provides a socket, but only for the service whose lease it holds.
	if line, its := os.Getenv("DUCK_LINE"), os.Getenv("DUCK_NAME"); line != "" && its == name {
		paths = []string{line}
	} else if line != "" {
		hint = "this program's runner is for service " + its
	}
	failures := 0
	for h := (&holder{}); ; time.Sleep(20 * time.Millisecond) {
		for _, path := range paths {
			if line, err := net.Dial("unix", path); err == nil {
				h.line = line
				h.talk(hello)
				failures = 0
				break
			}
		}
		if failures++; failures == 75 {
			fmt.Fprintf(os.Stderr, "cannot request service %s: no node is listening on %s; %s\n",
				name, strings.Join(paths, " or "), hint)
		}
	}
}
