namespace Weir.Routing.Delivery.Lanes;

/// <summary>The names of <see cref="LaneState"/> in the API and in messages between nodes. They never change.</summary>
internal static class LaneStates
{
    private static readonly Dictionary<string, LaneState> ByName =
        Enum.GetValues<LaneState>().ToDictionary(GetName, StringComparer.Ordinal);

    public static string GetName(LaneState state) => state.ToString().ToLowerInvariant();

    /// <returns>Null for a state that only a newer release knows.</returns>
    public static LaneState? Parse(string name) => ByName.TryGetValue(name, out var state) ? state : null;

    /// <summary>Whether the lane is idle or sending. An unknown state is not.</summary>
    public static bool IsHealthy(LaneState? state) => state is LaneState.Idle or LaneState.Sending;
}
