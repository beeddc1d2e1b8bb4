namespace Weir.Routing.Pipeline.Components;

/// <summary>A component that exports an empty list of targets until its first listing. It then calls
/// <see cref="IComponentHost.NoteListed"/>.</summary>
internal interface IDiscovery;

/// <summary>A component that must tell "not listed yet" from "empty". Its arguments are applied again when
/// <see cref="IComponentHost.UnlistedDiscoveries"/> changes.</summary>
internal interface IDiscoveryConsumer;
