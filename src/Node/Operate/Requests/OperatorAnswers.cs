namespace Weir.Node.Operate.Requests;

/// <param name="GivenBack">The number of shards that the writer released to other writers.</param>
internal sealed record RebalanceAnswer(int GivenBack);

internal sealed record ResendAnswer(int Resent);

internal sealed record DiscardAnswer(int Discarded);

/// <param name="Entries">The number of discarded entries.</param>
/// <param name="HasMore">Whether time ran out, so that part of the backlog may remain.</param>
internal sealed record LaneDiscardAnswer(long Entries, bool HasMore);

/// <param name="HasWaited">Whether the lane was waiting for a retry. If false, it had nothing to retry.</param>
internal sealed record LaneRetryAnswer(bool HasWaited, bool HasAccepted = false);

internal sealed record LaneMoveAnswer(long Fragments);

internal sealed record FileRestartAnswer(string Component, string Path);

internal sealed record DrainAnswer(string Node, bool IsDraining);
