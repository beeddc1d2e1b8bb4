using Weir.Node.Application.Switching.Takeover;

namespace Weir.Node.Tests.Application.Switching.Takeover;

/// <summary><c>deploy/package/tests/notify.py</c> runs the takeovers.</summary>
public sealed class TakeoverVariablesTests
{
    [Theory]
    [InlineData("PATH", false, "WEIR_NOTIFY_URL=b WEIR_NOTIFY_ON=host")]
    [InlineData("PATH", true, "")]
    [InlineData("WEIR_NOTIFY_TYPE", false, "")]
    public void Only_notifications_are_copied_and_only_if_nothing_else_has_a_claim(
        string own, bool isPackagedInUse, string expected)
    {
        const string File = "WEIR_NOTIFY_URL=a\nWEIR_TOKEN=t\nPASSWORD=p\nWEIR_NOTIFY_ON=host\nWEIR_NOTIFY_URL='b'\n";

        var selected = TakeoverVariables.Select(File, new Dictionary<string, string> { [own] = "" }, isPackagedInUse);

        Assert.Equal(expected, string.Join(' ', selected.Select(variable => $"{variable.Key}={variable.Value}")));
    }
}
