using System.CommandLine;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>The commands, components and admin routes that one source folder adds to Weir.</summary>
/// <remarks>One instance creates both the components and the routes of a feature, so it can hold their shared
/// state.</remarks>
internal abstract class Feature
{
    public virtual IEnumerable<Command> CreateCommands() => [];

    public virtual ComponentMakers CreateMakers(ComponentContext node) => [];

    /// <summary>Creates the admin routes that report on this node alone.</summary>
    public virtual IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [];

    /// <summary>Creates the admin routes that report on all nodes. A writer also serves them for operators who query a
    /// host.</summary>
    public virtual IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [];
}

/// <summary>Maps the name of each configuration block to the factory of its component.</summary>
internal sealed class ComponentMakers : Dictionary<string, Func<IComponentHost, IComponent>>;
