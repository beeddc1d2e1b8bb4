using Weir.Node.Operations.Search;
using Weir.Routing.Cluster;

namespace Weir.Node.Operations.Errors;

/// <summary>Reads the deploys after a time, in milliseconds since the epoch.</summary>
internal delegate Task<IDeployHistory> DeployReader(
    Participation cluster, long from, TimeProvider time, CancellationToken cancel);

/// <summary>Knows which deploy came before an error.</summary>
internal interface IDeployHistory
{
    /// <param name="readFrom">From this time on, the lines of its service were read in full, ns.</param>
    /// <returns>Null unless the kind was first seen shortly after a deploy, and lines from before that were read.
    /// </returns>
    string? DescribeOnset(ErrorKind kind, long readFrom);
}
