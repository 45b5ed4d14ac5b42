// A web application that serves on every replica, and sends mail from one replica at a time.
// Needs Linux, Go 1.19 or later, and a sidecar: see docs/applications.md.
//
//	go build worker.go && ./worker
package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	port      = env("PORT", "8080")
	statusURL = env("STATUS_URL", "http://127.0.0.1:4001/names/mail/status")
	mailURL   = env("MAIL_URL", "http://127.0.0.1:"+port+"/") // A stand-in for your mail API.
	hold      = millis(env("HOLD_MS", "500"))                 // Enough for the sidecar to respond.
	period    = millis(env("PERIOD_MS", "1000"))              // The pause between two pieces.

	// The longest piece of work. It must be the same on all replicas.
	workTime = millis(env("WORK_MS", "5000"))
)

const drainTime = 5 * time.Second

// turn has the token of the last hold, and the time from which that token permits work.
var turn struct {
	sync.Mutex
	token   int64
	readyAt time.Time
	lock    net.PacketConn
}

// takeLock reports whether this process can ask for holds. Every process beside the leader's
// sidecar would get the hold, such as the old and the new one in a reload, so only the one with the
// lock asks. The lock is an abstract socket, so the kernel releases it when the process exits.
func takeLock() bool {
	turn.Lock()
	defer turn.Unlock()
	if turn.lock != nil {
		return true
	}
	lock, err := net.ListenPacket("unixgram", fmt.Sprintf("@%x", sha256.Sum256([]byte(statusURL))))
	if err != nil && !errors.Is(err, syscall.EADDRINUSE) {
		warn(err)
	}
	turn.lock, turn.token = lock, 0 // Another process might have been working with the same token.
	return err == nil
}

func releaseLock() {
	turn.Lock()
	defer turn.Unlock()
	if turn.lock != nil {
		turn.lock.Close()
		turn.lock = nil
	}
}

// askToWork returns a fencing token and a deadline that is at least workTime away. No other replica
// works before the deadline. If ok is false, this replica must not begin any work. The factors 5/4
// and 9/10 allow for clock drift: see docs/internals/safety.md.
func askToWork() (token int64, deadline time.Time, ok bool) {
	if !takeLock() {
		return 0, time.Time{}, false
	}
	askedAt := time.Now() // The hold counts from before the request, on the monotonic clock.
	token, heldFor, err := askForHold()
	if err != nil {
		warn(err)
	}
	if err != nil || heldFor == 0 {
		return 0, time.Time{}, false
	}
	turn.Lock()
	defer turn.Unlock()
	if token != turn.token {
		wait := workTime * 5 / 4
		turn.token, turn.readyAt = token, time.Now().Add(wait)
		log.Printf("waiting %d ms for the previous leader's work to finish", wait.Milliseconds())
	}
	deadline = askedAt.Add(heldFor*9/10 + workTime)
	if askedAt.Before(turn.readyAt) || time.Until(deadline) < workTime {
		return 0, time.Time{}, false
	}
	return token, deadline, true
}

// whileLeader calls work periodically while this replica is the leader. Once stop is done, it
// finishes the call in progress and returns.
func whileLeader(stop context.Context, work func(context.Context, int64) error) {
	defer releaseLock()
	for stop.Err() == nil {
		pause := period
		if token, deadline, ok := askToWork(); ok && stop.Err() == nil {
			ctx, cancel := context.WithDeadline(context.Background(), deadline)
			if err := work(ctx, token); err != nil {
				warn(err)
			}
			cancel()
		} else if pause > time.Second {
			pause = time.Second
		}
		select {
		case <-stop.Done():
		case <-time.After(pause):
		}
	}
}

// askForHold returns the fencing token and the length of the hold, which is 0 unless this replica
// is the leader.
func askForHold() (token int64, heldFor time.Duration, err error) {
	client := http.Client{Timeout: hold}
	query := fmt.Sprintf("?hold=%d&work=%d", hold.Milliseconds(), workTime.Milliseconds())
	body, err := bodyOf(client.Get(statusURL + query))
	if err != nil {
		return 0, 0, err
	}
	var status struct {
		Token     int64 `json:"token"`
		HeldForMs int64 `json:"held_for_ms"`
	}
	err = json.Unmarshal(body, &status)
	return status.Token, time.Duration(status.HeldForMs) * time.Millisecond, err
}

// sendOneMail is one piece of work, which must end by the context's deadline. The fencing token
// lets the receiver reject a request that arrives late.
func sendOneMail(ctx context.Context, token int64) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, mailURL, nil)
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
	var isDraining atomic.Bool
	// The handler stays installed, so that a second signal cannot abort the call in progress.
	stop, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)

	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "Hello from every replica")
	})
	// /healthz says nothing about the election, so a replica keeps serving without its sidecar.
	http.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) {
		if isDraining.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	server := http.Server{Addr: ":" + port}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()

	whileLeader(stop, sendOneMail)

	// Fail /healthz only after the work has finished, because the sidecar then hands over, which
	// would cut a batch short. Keep serving until load balancers have noticed too.
	isDraining.Store(true)
	time.Sleep(drainTime)
	server.Shutdown(context.Background())
}

var quiet struct {
	sync.Mutex
	until time.Time
}

// warn logs at most one line every 10 s, because the loop keeps failing while the sidecar is down.
func warn(err error) {
	quiet.Lock()
	defer quiet.Unlock()
	if time.Now().After(quiet.until) {
		quiet.until = time.Now().Add(10 * time.Second)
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
