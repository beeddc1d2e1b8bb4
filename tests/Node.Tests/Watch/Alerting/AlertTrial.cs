using System.Text;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Faults;
using Weir.Node.Watch.Alerting;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A whole node that gets lines, and the commands that ask it about alerts.</summary>
public abstract class AlertTrial : FaultTrial
{
    protected AlertTrial() => Step = TimeSpan.FromSeconds(0.5);

    /// <returns>The standard output.</returns>
    protected async Task<string> AlertsAsync(int exitCode, params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        var code = await InvokeAsync(
            [AlertsCommand.Create()], ["alerts", .. arguments, "--addr", Admin.Address.Authority]);
        Assert.True(code == exitCode, $"{Output}{Errors}");
        return Output.ToString();
    }

    /// <returns>The errors and warnings.</returns>
    protected async Task<string> ValidateAsync(int exitCode, string configuration)
    {
        Errors.GetStringBuilder().Clear();
        var code = await InvokeAsync(
            [ValidateCommand.Create(new HostInspection())], "validate", Write("main.alloy", configuration));
        Assert.True(code == exitCode, $"{Output}{Errors}");
        return Errors.ToString();
    }

    protected async Task WriteLineAsync(string line, string tenant = "", double ageHours = 0, string service = "shop")
    {
        var labels = new LabelSets();
        var stream = labels.With(labels.With(labels.Empty, "job", "docker"), "service", service);
        var batch = new LogBatch();
        batch.Add(UnixNanoseconds.Of(Time.GetUtcNow().AddHours(-ageHours)),
            labels.With(stream, "__tenant_id__", tenant), Encoding.UTF8.GetBytes(line), 0);
        using var inlet = Running.Delivery.ReceiverOf("loki.write.out").Open();
        await inlet.SendAsync(batch, default);
    }
}
