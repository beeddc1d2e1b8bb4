using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Application.Switching.Takeover;

public sealed class ServiceSwitchTests : CommandTrial
{
    [Theory]
    [InlineData(true, "keep install weir release")]
    [InlineData(false, "keep install failure uninstall promtail release")]
    public async Task Takeover_keeps_temporary_files_until_one_program_runs(bool starts, string steps)
    {
        var service = new Service { IsInstalled = false, WeirStarts = starts };

        var problem = await Switch(service).TakeOverAsync("weir promtail", needsStateDirectory: true);

        Assert.Equal((starts, steps), (problem is "", string.Join(' ', service.Steps)));
    }

    [Theory]
    [InlineData("", "keep install stop weir release")]
    [InlineData("a queue", "keep install stop uninstall promtail release")]
    public async Task Takeover_is_undone_if_the_stop_leaves_data_behind(string left, string steps)
    {
        var service = new Service([null]) { IsInstalled = false };

        var problem = await Switch(service).TakeOverAsync("weir alloy", needsStateDirectory: false, () => left);

        Assert.Equal((left, steps), (problem, string.Join(' ', service.Steps)));
    }

    [Theory]
    [InlineData(true, "keep stop uninstall promtail release")]
    [InlineData(false, "weir settle keep stop uninstall promtail release")]
    public async Task Giveback_follows_a_clean_stop_even_if_Weir_was_down(bool isRunning, string steps)
    {
        var service = new Service(0) { IsRunning = isRunning };

        Assert.Equal("", await Switch(service).GiveBackAsync(isForced: false));

        Assert.Equal(steps, string.Join(' ', service.Steps));
    }

    [Theory]
    [InlineData(true, 7L, "7 undelivered lines remain")]
    [InlineData(false, 7L, "7 undelivered lines remain")]
    [InlineData(true, null, "Weir stopped without writing its positions")]
    public async Task A_refused_giveback_leaves_Weir_running(bool isRunning, long? backlog, string reason)
    {
        var service = new Service(backlog, backlog) { IsRunning = isRunning };

        var problem = await Switch(service).GiveBackAsync(isForced: false);

        Assert.StartsWith(reason, problem, StringComparison.Ordinal);
        Assert.Equal(["weir", "release"], service.Steps[^2..]);
    }

    [Fact]
    public async Task A_stop_without_a_receipt_is_repeated_once()
    {
        var service = new Service(null, 0);

        Assert.Equal("", await Switch(service).GiveBackAsync(isForced: false));

        Assert.Equal("keep stop weir settle stop uninstall promtail release", string.Join(' ', service.Steps));
    }

    [Theory]
    [InlineData(true, 7L, "7 undelivered lines stay")]
    [InlineData(false, null, "lines may be duplicated")]
    public async Task Only_force_accepts_a_loss_and_reports_it(bool starts, long? backlog, string report)
    {
        var service = new Service(backlog, backlog) { IsRunning = false, WeirStarts = starts };

        Assert.Contains("--force", await Switch(service).GiveBackAsync(isForced: false), StringComparison.Ordinal);
        Assert.True(service.IsInstalled);
        Assert.Equal("", await Switch(service).GiveBackAsync(isForced: true));

        Assert.Equal(["promtail", "release"], service.Steps[^2..]);
        Assert.Contains(report, Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Giveback_fails_if_the_original_program_does_not_keep_running()
    {
        var service = new Service(0) { OriginalFailure = "it has ended" };

        Assert.Equal("it has ended", await Switch(service).GiveBackAsync(isForced: false));

        Assert.Equal("", Output.ToString());
    }

    private ServiceSwitch Switch(Service service) => new(service, Output, () => service.RecordAsync("settle"));

    /// <param name="backlogs">The result of each stop.</param>
    private sealed class Service(params long?[] backlogs) : IForeignService
    {
        private int _stops;

        public string Name => "promtail";

        public List<string> Steps { get; } = [];

        public bool IsInstalled { get; set; } = true;

        public bool IsRunning { get; init; } = true;

        public bool WeirStarts { get; init; } = true;

        public string OriginalFailure { get; init; } = "";

        public Task<bool> IsRunningAsync() => Task.FromResult(IsRunning);

        public Task<string> ConfirmRunningAsync() => Task.FromResult(OriginalFailure);

        public Task<string> InstallAsync(string command, bool needsStateDirectory)
        {
            IsInstalled = true;
            return RecordAsync("install");
        }

        public Task<string> UninstallAsync()
        {
            IsInstalled = false;
            return RecordAsync("uninstall");
        }

        public Task<string> RestartAsync() =>
            !IsInstalled ? RecordAsync("promtail") : WeirStarts ? RecordAsync("weir") : RecordAsync("failure", "no");

        public Task<long?> StopAsync()
        {
            Steps.Add("stop");
            return Task.FromResult(backlogs[_stops++]);
        }

        public async Task<string> KeepTemporaryFilesAsync(Func<Task<string>> action)
        {
            Steps.Add("keep");
            return await RecordAsync("release", await action());
        }

        public Task<string> RecordAsync(string step, string problem = "")
        {
            Steps.Add(step);
            return Task.FromResult(problem);
        }
    }
}
