// The supported part of the CloudWatch Logs API, whose member names start in lower case.

package logs

import "github.com/cachesrv/cachesrv/service/api"

// Model has only read actions. Events are written by log delivery.
var Model = &api.Model{
	Name: "CloudWatch Logs", Version: "2014-03-28", Target: "Logs_20140328",
	Actions: []*api.Action{
		api.NewAction[DescribeLogGroupsInput, DescribeLogGroupsOutput]("DescribeLogGroups"),
		api.NewAction[DescribeLogStreamsInput, DescribeLogStreamsOutput]("DescribeLogStreams"),
		api.NewAction[FilterLogEventsInput, FilterLogEventsOutput]("FilterLogEvents"),
		api.NewAction[GetLogEventsInput, GetLogEventsOutput]("GetLogEvents"),
	},
}

var (
	notFound = api.Fault{Code: "ResourceNotFoundException"}
	invalid  = api.Fault{Code: "InvalidParameterException"}
)

type (
	DescribeLogGroupsInput struct {
		Prefix    string `name:"logGroupNamePrefix"`
		NextToken string `name:"nextToken"`
		Limit     *int   `name:"limit"`
	}
	DescribeLogGroupsOutput struct {
		Groups []Group `name:"logGroups" item:"member"`
	}
	Group struct {
		Name string `name:"logGroupName"`
		ARN  string `name:"arn"`
	}

	DescribeLogStreamsInput struct {
		Group      string `name:"logGroupName"`
		GroupID    string `name:"logGroupIdentifier"`
		Prefix     string `name:"logStreamNamePrefix"`
		OrderBy    string `name:"orderBy" enum:"LogStreamName,LastEventTime"`
		Descending *bool  `name:"descending"`
		NextToken  string `name:"nextToken"`
		Limit      *int   `name:"limit"`
	}
	DescribeLogStreamsOutput struct {
		Streams []Stream `name:"logStreams" item:"member"`
	}
	Stream struct {
		Name  string `name:"logStreamName"`
		First int64  `name:"firstEventTimestamp"`
		Last  int64  `name:"lastEventTimestamp"`
		Bytes int64  `name:"storedBytes"`
	}

	FilterLogEventsInput struct {
		Group       string   `name:"logGroupName"`
		GroupID     string   `name:"logGroupIdentifier"`
		Streams     []string `name:"logStreamNames" item:"member"`
		Prefix      string   `name:"logStreamNamePrefix"`
		Start       int64    `name:"startTime"`
		End         int64    `name:"endTime"`
		Pattern     string   `name:"filterPattern"`
		NextToken   string   `name:"nextToken"`
		Limit       *int     `name:"limit"`
		Interleaved *bool    `name:"interleaved"`
	}
	FilterLogEventsOutput struct {
		Events    []Event `name:"events" item:"member"`
		NextToken string  `name:"nextToken"`
	}
	Event struct {
		ID      string `name:"eventId"`
		Stream  string `name:"logStreamName"`
		At      int64  `name:"timestamp"`
		Came    int64  `name:"ingestionTime"`
		Message string `name:"message"`
	}

	GetLogEventsInput struct {
		Group     string `name:"logGroupName"`
		GroupID   string `name:"logGroupIdentifier"`
		Stream    string `name:"logStreamName" required:"true"`
		Start     int64  `name:"startTime"`
		End       int64  `name:"endTime"`
		NextToken string `name:"nextToken"`
		Limit     *int   `name:"limit"`
		FromHead  *bool  `name:"startFromHead"`
	}
	GetLogEventsOutput struct {
		Events   []Event `name:"events" item:"member"`
		Forward  string  `name:"nextForwardToken"`
		Backward string  `name:"nextBackwardToken"`
	}
)
