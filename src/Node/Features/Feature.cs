using System.CommandLine;
using Weir.Node.Platform.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Features;

/// <summary>What one folder adds to Weir: commands, components, and routes of the admin endpoint.</summary>
/// <remarks>Its components and <see cref="CreateRoutes"/> come from one instance, which may hold what they share.
/// </remarks>
internal abstract class Feature
{
    public virtual IEnumerable<Command> CreateCommands() => [];

    public virtual ComponentMakers CreateMakers(ComponentContext node) => [];

    /// <summary>Routes that answer for this node.</summary>
    public virtual IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [];

    /// <summary>Routes that answer for all nodes. A writer also has them for operators who ask a host.</summary>
    public virtual IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [];
}

/// <summary>The names of blocks, and what stands behind each.</summary>
internal sealed class ComponentMakers : Dictionary<string, Func<IComponentHost, IComponent>>;
