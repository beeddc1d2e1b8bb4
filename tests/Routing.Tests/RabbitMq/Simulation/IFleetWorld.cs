namespace Weir.Routing.Tests.RabbitMq.Simulation;

/// <summary>What an endpoint needs of a simulation.</summary>
internal interface IFleetWorld
{
    ManualTime Time { get; }

    Schedule Schedule { get; }

    /// <summary>No faults from here on.</summary>
    bool IsCalm { get; }

    /// <summary>No endpoint takes it.</summary>
    bool IsPoisoned(ReceivedEntry entry);
}
