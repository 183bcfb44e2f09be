//go:build linux

// The records of auto scaling.

package records

import (
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api/autoscaling"
)

// ScalableTarget is a cache whose size changes by itself: a scalable target, in Application Auto Scaling's words.
type ScalableTarget struct {
	autoscaling.ScalableTarget
	Tags       map[string]string `json:",omitempty"`
	Policies   []autoscaling.ScalingPolicy
	Actions    []ScheduledAction
	LastOut    time.Time // when nodes have come, and gone, by a policy
	LastIn     time.Time
	InProgress *Activity `json:"Doing,omitempty"` // the change that is not over
}

type ScheduledAction struct {
	autoscaling.ScheduledAction
	Ran time.Time // the last time that was due
}

// Activity is a decision, and what has become of it.
type Activity struct {
	autoscaling.ScalingActivity
	From, To int // nodes
}

func (a Activity) When() time.Time { return a.StartTime }

func (t *ScalableTarget) Id() string {
	return strings.ReplaceAll(strings.TrimPrefix(t.ScalableDimension, "elasticache:"), ":", ".") + "." + t.ResourceId[strings.IndexByte(t.ResourceId, '/')+1:]
}
