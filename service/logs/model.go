// The supported part of the CloudWatch Logs API, whose member names start in lower case.

package logs

import "github.com/cachesrv/cachesrv/service/api"

// Model has no action that writes events: only log delivery does.
var Model = &api.Model{
	Name: "CloudWatch Logs", Version: "2014-03-28", Target: "Logs_20140328",
	Actions: []*api.Action{
		api.NewAction[CreateLogGroupInput, NoOutput]("CreateLogGroup"),
		api.NewAction[GroupInput, NoOutput]("DeleteLogGroup"),
		api.NewAction[GroupInput, NoOutput]("DeleteRetentionPolicy"),
		api.NewAction[DescribeLogGroupsInput, DescribeLogGroupsOutput]("DescribeLogGroups"),
		api.NewAction[DescribeLogStreamsInput, DescribeLogStreamsOutput]("DescribeLogStreams"),
		api.NewAction[FilterLogEventsInput, FilterLogEventsOutput]("FilterLogEvents"),
		api.NewAction[GetLogEventsInput, GetLogEventsOutput]("GetLogEvents"),
		api.NewAction[ListTagsForResourceInput, ListTagsForResourceOutput]("ListTagsForResource"),
		api.NewAction[PutRetentionPolicyInput, NoOutput]("PutRetentionPolicy"),
		api.NewAction[TagResourceInput, NoOutput]("TagResource"),
		api.NewAction[UntagResourceInput, NoOutput]("UntagResource"),
	},
}

// The errors that clients distinguish.
var (
	NotFound      = api.Fault{Code: "ResourceNotFoundException"}
	Invalid       = api.Fault{Code: "InvalidParameterException"}
	AlreadyExists = api.Fault{Code: "ResourceAlreadyExistsException"}
)

type (
	NoOutput   struct{}
	GroupInput struct {
		Group string `name:"logGroupName" required:"true"`
	}
	CreateLogGroupInput struct {
		Group string            `name:"logGroupName" required:"true"`
		Key   string            `name:"kmsKeyId"`
		Tags  map[string]string `name:"tags"`
		Class string            `name:"logGroupClass" enum:"STANDARD"`
	}
	PutRetentionPolicyInput struct {
		Group string `name:"logGroupName" required:"true"`
		Days  int    `name:"retentionInDays" required:"true"`
	}
	ListTagsForResourceInput struct {
		ARN string `name:"resourceArn" required:"true"`
	}
	ListTagsForResourceOutput struct {
		Tags map[string]string `name:"tags"`
	}
	TagResourceInput struct {
		ARN  string            `name:"resourceArn" required:"true"`
		Tags map[string]string `name:"tags" required:"true"`
	}
	UntagResourceInput struct {
		ARN  string   `name:"resourceArn" required:"true"`
		Keys []string `name:"tagKeys" item:"member" required:"true"`
	}

	DescribeLogGroupsInput struct {
		Prefix    string `name:"logGroupNamePrefix"`
		Pattern   string `name:"logGroupNamePattern"`
		NextToken string `name:"nextToken"`
		Limit     *int   `name:"limit"`
	}
	DescribeLogGroupsOutput struct {
		Groups []Group `name:"logGroups" item:"member"`
	}
	Group struct {
		Name      string `name:"logGroupName"`
		ARN       string `name:"arn"`
		Class     string `name:"logGroupClass"`
		Created   int64  `name:"creationTime"`
		Retention *int   `name:"retentionInDays"`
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
