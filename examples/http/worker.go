// A web application that serves on every replica, and sends mail from one replica at a time.
// Needs Go 1.19 or later, and a sidecar: see docs/applications.md.
//
//	go build worker.go && ./worker
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var (
	port      = env("PORT", "8080")
	statusURL = env("STATUS_URL", "http://127.0.0.1:4001/names/mail/status")
	mailURL   = env("MAIL_URL", "http://127.0.0.1:"+port+"/") // A stand-in for your mail API.
	hold      = millis(env("HOLD_MS", "500"))                 // Enough for one piece of work.
	period    = millis(env("PERIOD_MS", "1000"))              // The pause between two pieces.
)

const drainTime = 5 * time.Second

// whileLeader calls work periodically while this replica is the leader, until stop is done. No
// other replica works during a hold, so each call must end when its context is done.
func whileLeader(stop context.Context, work func(context.Context, int64) error) {
	for stop.Err() == nil {
		token, until, err := askForHold()
		if err == nil && time.Now().Before(until) {
			held, cancel := context.WithDeadline(context.Background(), until)
			err = work(held, token)
			cancel()
		}
		if err != nil {
			warn(err)
		}
		select {
		case <-stop.Done():
		case <-time.After(period):
		}
	}
}

// askForHold returns the fencing token and the end of the hold, which has already passed unless
// this replica is the leader. A handover waits for the hold, so ask for no more than you need.
func askForHold() (token int64, until time.Time, err error) {
	askedAt := time.Now() // The hold counts from before the request, on the monotonic clock.
	client := http.Client{Timeout: hold}
	body, err := bodyOf(client.Get(fmt.Sprintf("%s?hold=%d", statusURL, hold.Milliseconds())))
	if err != nil {
		return 0, askedAt, err
	}
	var status struct {
		Token     int64 `json:"token"`
		HeldForMs int64 `json:"held_for_ms"`
	}
	err = json.Unmarshal(body, &status)
	return status.Token, askedAt.Add(time.Duration(status.HeldForMs) * time.Millisecond), err
}

// sendOneMail is one short piece of work. The fencing token lets the receiver reject a request
// that arrives late.
func sendOneMail(held context.Context, token int64) error {
	request, err := http.NewRequestWithContext(held, http.MethodPost, mailURL, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Fencing-Token", fmt.Sprint(token))
	if _, err := bodyOf(http.DefaultClient.Do(request)); err != nil {
		return err
	}
	log.Println("sent mail with token", token)
	return nil
}

func main() {
	draining, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)

	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "Hello from every replica")
	})
	// /healthz says nothing about the election, so a replica keeps serving without its sidecar.
	http.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) {
		if draining.Err() != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	server := http.Server{Addr: ":" + port}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()

	// Fail /healthz first, so that the sidecar hands over and load balancers stop sending requests.
	stop, stopNow := context.WithCancel(context.Background())
	go func() {
		<-draining.Done()
		time.AfterFunc(drainTime, stopNow)
	}()

	whileLeader(stop, sendOneMail)
	server.Shutdown(context.Background())
}

var quietUntil time.Time

// warn logs at most one line every 10 s, because the loop keeps failing while the sidecar is down.
func warn(err error) {
	if time.Now().After(quietUntil) {
		quietUntil = time.Now().Add(10 * time.Second)
		log.Println("cannot send mail:", err)
	}
}

// bodyOf returns the body of a successful response, and an error for any other outcome.
func bodyOf(response *http.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 {
		return nil, fmt.Errorf("%s returned %s: %s", response.Request.URL, response.Status, body)
	}
	return body, err
}

func env(name, fallback string) string {
	if value, isSet := os.LookupEnv(name); isSet {
		return value
	}
	return fallback
}

func millis(number string) time.Duration {
	duration, err := time.ParseDuration(number + "ms")
	if err != nil {
		log.Fatal(err)
	}
	return duration
}
