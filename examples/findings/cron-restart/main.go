// A program stops a scheduler of robfig/cron while a job runs, and starts it again.
// Usage: cron-restart ROUNDS
package main

import (
	"os"
	"strconv"
	"time"

	"github.com/robfig/cron"
)

type eachMillisecond struct{}

func (eachMillisecond) Next(now time.Time) time.Time { return now.Add(time.Millisecond) }

func main() {
	rounds, _ := strconv.Atoi(os.Args[1])
	scheduler := cron.New()
	job := cron.FuncJob(func() { time.Sleep(900 * time.Microsecond) })
	scheduler.Schedule(eachMillisecond{}, job)
	for range rounds {
		scheduler.Start()
		time.Sleep(1500 * time.Microsecond)
		scheduler.Stop()
	}
}
