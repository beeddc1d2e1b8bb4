namespace Weir.Routing.Pipeline.Components;

/// <summary>A component that may accept its arguments and have no exports yet, because a server is away. What refers to
/// it starts when it has some; all else runs meanwhile.</summary>
internal interface ILateExporter;
