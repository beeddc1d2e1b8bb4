namespace Weir.Routing.Configuration.Doctor;

/// <summary>The parts that a node plays in a fleet. Membership and flags decide them, so a configuration file does not
/// show them.</summary>
[Flags]
internal enum FleetRole
{
    /// <summary>The node is standalone, or only a file is checked.</summary>
    None = 0,

    /// <summary>The node is a host: the writers have the endpoints of its destinations.</summary>
    Host = 1,

    /// <summary>The node is a writer: hosts send to its destinations.</summary>
    Writer = 2,
}
