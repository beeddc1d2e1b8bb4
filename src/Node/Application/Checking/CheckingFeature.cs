using System.CommandLine;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Checking.XRay;
using Weir.Node.Application.Settings;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking;

/// <summary>Registers the commands and API routes that check a configuration, before it runs or on a running
/// node.</summary>
internal static class CheckingFeature
{
    public static IEnumerable<Command> CreateCommands(AdoptService? adoptService) =>
    [
        ValidateCommand.Create(new HostInspection(), adoptService), TestCommand.Create(),
        DoctorCommand.Create(new HostInspection()),
    ];

    /// <param name="reader">The reader with which the node loads its own configuration.</param>
    public static IEnumerable<IAdminRoutes> CreateRoutes(
        NodeSettings settings, ConfigurationReader reader, ConfigurationState state,
        Func<IReadOnlyList<ComponentState>> running, NodeDelivery delivery)
    {
        var roles = new FleetRoles(settings, state);
        // A managed host runs a revision instead of its local file, so these routes must not read that file.
        if (settings.Managed.Managed == true) settings = settings with { Path = null, HostFolder = null };
        yield return new ConfigurationRoutes(state, settings.Configuration, CreateReader)
        {
            Name = settings.ConfigurationName,
            Scratch = new ScratchFolder(settings.SpoolPath),
            HostNameNote = settings.FindHostNameNote(),
        };
        yield return new XRayRoutes(running, state, reader, () =>
            settings.Configuration is { } path ? CreateReader().ReadPath(path) : state.InForce!)
        {
            FindRoutes = delivery.GetWriterRoutes,
        };

        ConfigurationReader CreateReader() => new(settings.Stability, settings.Format, new HostInspection())
        {
            Role = roles.GetRole(), HostNameForm = reader.HostNameForm,
        };
    }

    /// <summary>Lets writers ask this node to predict the effect of a candidate configuration (<c>weir config
    /// plan</c>).</summary>
    /// <returns>The routes that plan for this node alone.</returns>
    public static IAdminRoutes ServePlans(
        HostPlanner planner, NodeSettings settings, ConfigurationState state, ClusterPart cluster,
        CancellationToken stop)
    {
        cluster.Service.Extensions[Request.WhatOneofCase.PlanConfiguration] =
            new PlanService(planner, settings.Managed.FindRejection, CreateReader, stop);
        return new NodePlanRoutes(planner, settings, state, cluster.Participation.Self.Name, CreateReader);

        ConfigurationReader CreateReader() =>
            new(settings.Stability, settings.Format, new HostInspection(), isRunning: true)
            {
                HostNameForm = settings.FindHostNameForm(),
            };
    }
}
