using Weir.Node.Operate.Search;
using Weir.Routing.Cluster;

namespace Weir.Node.Operate.Errors;

/// <summary>Reads the deploys after a time, in milliseconds since the epoch.</summary>
internal delegate Task<IDeployHistory> DeployReader(
    Participation cluster, long from, TimeProvider time, CancellationToken cancel);

/// <summary>Knows which deploy came before an error.</summary>
internal interface IDeployHistory
{
    /// <param name="readFrom">The time from which the lines of the kind's service were read in full, in Unix
    /// nanoseconds.</param>
    /// <returns>Null unless the kind was first seen shortly after a deploy, and lines from before that were read.
    /// </returns>
    string? DescribeOnset(ErrorKind kind, long readFrom);
}
