package follow

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// TestRandomRotations checks that every line is read when logs are rotated by randomly chosen
// methods.
func TestRandomRotations(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		for _, pattern := range []string{"app.log", "app.log*"} {
			t.Run(fmt.Sprint(seed, " ", pattern), func(t *testing.T) {
				l := newLogger(t)
				l.burst("app.log", 10)
				r := l.follow(pattern, Options{Quiet: time.Second})
				r.has(l.must)
				rotateAtRandom(l, r, pattern, rand.New(rand.NewPCG(seed, 0)))
				r.exactly(l.must)
			})
		}
	}
}

func rotateAtRandom(l *logger, r *reader, pattern string, random *rand.Rand) {
	paused := false
	for i := range 30 {
		does := random.IntN(10)
		l.t.Logf("%s step %d: %d, paused %v, line %d", time.Now().Format("05.000"), i, does, paused, l.number)
		switch does {
		case 0, 1, 2:
			l.burst("app.log", 1+random.IntN(50))
		case 3:
			l.burst("app.log", 1+random.IntN(5), header...)
		case 4, 5:
			l.shift()
			l.burst("app.log.1", random.IntN(3)+1)
			l.burst("app.log", random.IntN(3)+1)
		case 6:
			l.copyTruncate()
			l.burst("app.log", 1+random.IntN(50))
		case 7:
			if paused = !paused; paused {
				r.pause()
			} else {
				r.resume()
			}
		case 8:
			if !paused {
				r.has(l.must)
				l.remove("app.log")
				l.burst("app.log", 1+random.IntN(50))
			}
		case 9:
			if !paused {
				r.restart(l.path(pattern), Options{Quiet: time.Second}, func(*State) {
					l.burst("app.log", 3)
					l.shift()
					l.burst("app.log", 3)
				})
			}
		}
	}
	if paused {
		r.resume()
	}
}
