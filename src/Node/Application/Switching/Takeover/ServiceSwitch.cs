namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The steps of takeover and giveback, including the rollback if one of them fails.</summary>
/// <remarks>A returned string describes the failure, and is "" on success.</remarks>
/// <param name="settleAsync">Gives a Weir that has just started time to find its targets and send its backlog.</param>
internal sealed class ServiceSwitch(IForeignService service, TextWriter output, Func<Task> settleAsync)
{
    /// <param name="checkStopped">If given, it runs between the stop of the old program and Weir's start. The takeover
    /// is undone if it returns a failure.</param>
    public Task<string> TakeOverAsync(string command, bool needsStateDirectory, Func<string>? checkStopped = null) =>
        service.KeepTemporaryFilesAsync(async () =>
        {
            if (await service.InstallAsync(command, needsStateDirectory) is { Length: > 0 } refused)
                return $"{refused}\n{await service.UninstallAsync()}".TrimEnd();
            if (checkStopped is not null)
            {
                _ = await service.StopAsync();
                var left = checkStopped();
                if (left.Length > 0) return $"{left}\n{await RestoreAsync()}".TrimEnd();
            }

            if (await service.RestartAsync() is not { Length: > 0 } failed) return "";
            var back = await RestoreAsync();
            return $"{failed}\nWeir did not start: "
                + (back.Length > 0 ? back : $"{service.Name} runs its original binary again");
        });

    /// <remarks>Only a clean stop of Weir writes the positions and counts the backlog, so a service that is stopped or
    /// has crashed is started first.</remarks>
    public async Task<string> GiveBackAsync(bool isForced)
    {
        var failed = await service.IsRunningAsync() ? "" : await StartWeirAsync();
        if (failed.Length > 0 && !isForced)
        {
            return $"{failed}\nWeir does not start, so it cannot deliver its backlog and hand over its positions. Fix "
                + "that and try again, or accept missing and duplicated lines: "
                + $"sudo weir giveback --force {service.Name}";
        }

        return await service.KeepTemporaryFilesAsync(async () =>
        {
            var backlog = await service.StopAsync();
            // If the stop left no StopReceipt, as after a kill, start and stop the process once more.
            if (backlog is null && failed.Length == 0 && await StartWeirAsync() is "")
                backlog = await service.StopAsync();
            if (backlog != 0 && !isForced) return await RefuseAsync(backlog);
            var problem = await RestoreAsync();
            if (problem.Length > 0) return backlog > 0 ? $"{problem}\n{DescribeBacklog(backlog)}" : problem;
            await output.WriteLineAsync($"{service.Name} runs its original binary again{Describe(backlog)}");
            return "";
        });
    }

    private string Describe(long? backlog) => backlog switch
    {
        0 => ", from where Weir stopped.",
        null => ". Weir did not stop cleanly: lines may be duplicated, and any backlog stays in Weir's spool until "
            + $"`sudo weir takeover {service.Name}`.",
        _ => $", from where Weir stopped. {DescribeBacklog(backlog)}",
    };

    private string DescribeBacklog(long? backlog) =>
        $"{backlog} undelivered lines stay in Weir's spool until `sudo weir takeover {service.Name}`.";

    private async Task<string> RefuseAsync(long? backlog)
    {
        var reason = backlog is null
            ? $"Weir stopped without writing its positions (see `sudo journalctl -u {service.Name}`)"
            : $"{backlog} undelivered lines remain in Weir's spool";
        return ($"{reason}, so {service.Name} keeps running Weir. Try again later, or give it back anyway: "
            + $"sudo weir giveback --force {service.Name}\n{await service.RestartAsync()}").TrimEnd();
    }

    private async Task<string> StartWeirAsync()
    {
        await output.WriteLineAsync("Starting Weir to deliver its backlog and hand over its positions.");
        var problem = await service.RestartAsync();
        if (problem.Length == 0) await settleAsync();
        return problem;
    }

    private async Task<string> RestoreAsync()
    {
        var problem = await service.UninstallAsync();
        if (problem.Length == 0) problem = await service.RestartAsync();
        if (problem.Length == 0) problem = await service.ConfirmRunningAsync();
        return problem;
    }
}
