using System.CommandLine;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Settings;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Doctor;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary><c>weir validate PATH</c>: reports all mistakes at once, including those that do not prevent the
/// configuration from running. The exit code is 1 if there is an error.</summary>
internal static class ValidateCommand
{
    /// <param name="host">Inspects the files, sockets and variables of this machine.</param>
    /// <param name="adoptService">Null on a host without systemd, where the path is required.</param>
    public static Command Create(IHostInspection host, AdoptService? adoptService = null)
    {
        var path = new ConfigurationArgument.PathArgument(
            "A configuration file or a folder of *.alloy files. Default: that of the local systemd service.");
        var output = new Option<string>("--format")
        {
            Description = "Output format: text or json.",
            DefaultValueFactory = _ => "text",
        };
        output.AcceptOnlyFromAmong("text", "json");
        var offline = new Option<bool>("--offline")
        {
            Description = "Check a configuration for another machine, whose files and secrets are missing here.",
        };
        var stability = new ConfigurationArgument.StabilityOption();
        var format = new ConfigurationArgument.FormatOptions();
        var role = new RoleOption();
        var command = new Command("validate", "Check a configuration without running it.") { output, offline, role };
        path.AddTo(command, isRequired: adoptService is null);
        stability.AddTo(command);
        format.AddTo(command);
        // Accept and ignore these flags, because a `promtail -check-syntax` command line may have them.
        new IdleFlags("--log.level", "--server.http.ui-path-prefix").AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var streams = parsed.InvocationConfiguration;
            var service = path.Value(parsed) is null ? await FindServiceAsync(adoptService!, streams.Error) : null;
            var name = path.Value(parsed) ?? service?.Node.Configuration;
            if (name is null)
            {
                streams.Error.WriteLine("weir: no configuration given: pass the PATH of a file or folder");
                return ExitCodes.Misused;
            }

            var isOffline = parsed.GetValue(offline);
            ConfigurationReader CreateReader(FleetRole? checkedRole) => new(
                service?.Node.Stability ?? stability.Value(parsed), service?.Node.Format ?? format.Value(parsed),
                isOffline ? new OfflineInspection(host) : host)
            {
                SkipsUnreadableModules = isOffline, Role = checkedRole,
            };
            var read = isOffline ? CreateReader(role.Read(parsed)).ReadPath(name)
                : Read(name, role.Read(parsed) ?? FleetRoles.FindLocal(service?.Node), CreateReader, streams.Error);
            if (isOffline) read = AlertingTrial.Run(read.ToStrict(), isOffline: true);
            else read = await ComponentTrial.RunAsync(read, cancel);
            read = AlertingTrial.CheckTopics(read, Environment.GetEnvironmentVariable(NotifyOn.Variable));
            read = read.AddFindings([.. service?.Findings ?? [], .. VariableFindings.List(read, service, isOffline)]);
            read = read.AddFindings([.. VariableFindings.CheckReceiver(Environment.GetEnvironmentVariable)]);
            if (parsed.GetValue(output) == "json") streams.Output.WriteLine(FindingsJson.Render(read));
            else Print(name, read, streams.Output, streams.Error);
            return read.Plans is null ? 1 : 0;
        });
        return command;
    }

    public static void Print(string path, ReadConfiguration read, TextWriter output, TextWriter errors)
    {
        foreach (var message in read.Errors.Concat(read.Warnings)) errors.WriteLine($"{message}\n");
        var warnings = read.Warnings.Count == 0 ? "" : $", {Count(read.Warnings.Count, "warning")}";
        if (read.Plans is null) errors.WriteLine(Count(read.Errors.Count, "error") + warnings);
        else output.WriteLine($"{path} is valid: {Count(read.Plans.Count, "component")}{warnings}");
    }

    /// <param name="role">If null, the file is checked for a host if no destination has an endpoint, and otherwise for
    /// a standalone node.</param>
    private static ReadConfiguration Read(
        string path, FleetRole? role, Func<FleetRole?, ConfigurationReader> createReader, TextWriter errors)
    {
        var reader = createReader(role);
        var read = reader.ReadPath(path);
        if (role is not null) return read;
        if (reader.CheckedRole == FleetRole.Host) errors.WriteLine(RoleOption.DescribeInference(FleetRole.Host));
        return reader.CheckedRole == FleetRole.Writer ? createReader(FleetRole.None).ReadPath(path) : read;
    }

    private static async Task<ServiceSettings?> FindServiceAsync(AdoptService adopt, TextWriter errors)
    {
        try
        {
            return await adopt(errors);
        }
        catch (IOException unknown)
        {
            await errors.WriteLineAsync($"weir: {unknown.Message}");
            return null;
        }
    }

    private static string Count(int count, string word) => $"{count} {word}{(count == 1 ? "" : "s")}";
}
