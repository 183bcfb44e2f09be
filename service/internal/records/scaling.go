//go:build linux

// The records of auto scaling.

package records

import (
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api/autoscaling"
)

// ScalableTarget is one dimension of a cache that Application Auto Scaling manages.
type ScalableTarget struct {
	autoscaling.ScalableTarget
	Tags       map[string]string `json:",omitempty"`
	Policies   []autoscaling.ScalingPolicy
	Actions    []ScheduledAction
	LastOut    time.Time // when a policy last scaled out and in
	LastIn     time.Time
	InProgress *Activity `json:"Doing,omitempty"`
}

type ScheduledAction struct {
	autoscaling.ScheduledAction
	Ran time.Time // its last scheduled run
}

// Activity is a scaling decision and its outcome.
type Activity struct {
	autoscaling.ScalingActivity
	From, To int // nodes
}

func (a Activity) When() time.Time { return a.StartTime }

func (t *ScalableTarget) ID() string {
	return strings.ReplaceAll(strings.TrimPrefix(t.ScalableDimension, "elasticache:"), ":", ".") + "." + t.ResourceId[strings.IndexByte(t.ResourceId, '/')+1:]
}
