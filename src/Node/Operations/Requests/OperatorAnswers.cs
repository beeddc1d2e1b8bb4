namespace Weir.Node.Operations.Requests;

/// <param name="GivenBack">Shards that go to other writers.</param>
internal sealed record RebalanceAnswer(int GivenBack);

internal sealed record ResendAnswer(int Resent);

internal sealed record DiscardAnswer(int Discarded);

/// <param name="Entries">Those dropped.</param>
/// <param name="HasMore">It was not all.</param>
internal sealed record LaneDiscardAnswer(long Entries, bool HasMore);

/// <param name="HasWaited">Else it had nothing to try again.</param>
internal sealed record LaneRetryAnswer(bool HasWaited, bool HasAccepted = false);

internal sealed record LaneMoveAnswer(long Fragments);

internal sealed record FileRestartAnswer(string Component, string Path);

internal sealed record DrainAnswer(string Node, bool IsDraining);
