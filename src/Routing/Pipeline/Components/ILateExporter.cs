namespace Weir.Routing.Pipeline.Components;

/// <summary>A component that may accept its arguments without having exports yet, because a server is unreachable.
/// Components that refer to it start once it has exported. All others run in the meantime.</summary>
internal interface ILateExporter;
