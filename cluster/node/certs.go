package node

import (
	"time"

	"go.uber.org/zap"
)

const (
	certsInterval = time.Minute         // how often the certificate directory is reloaded
	certsWarning  = 30 * 24 * time.Hour // how long before expiry the daily warnings start
)

// renewCerts periodically reloads the node's certificate, and logs a warning when it is about to
// expire.
func (n *Node) renewCerts() {
	var warned time.Time
	lastWarning := ""
	for {
		if left := time.Until(n.cfg.Certs.ExpiresAt()); left < certsWarning && time.Since(warned) > 24*time.Hour {
			warned = time.Now()
			n.log.Warn("this node's certificate expires soon; issue a new one with 'rainsql cert node' and "+
				"replace the files", zap.Duration("in", left.Round(time.Minute)))
		}
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(certsInterval):
		}
		renewed, err := n.cfg.Certs.Renew(time.Now())
		switch {
		case err != nil && err.Error() != lastWarning:
			lastWarning = err.Error()
			n.log.Warn("cannot reload the certificate; continuing with the current one", zap.Error(err))
		case err == nil:
			lastWarning = ""
		}
		if renewed {
			n.log.Info("loaded a new certificate", zap.Time("until", n.cfg.Certs.ExpiresAt()))
		}
	}
}
