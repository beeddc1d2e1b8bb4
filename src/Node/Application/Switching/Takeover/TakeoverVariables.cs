using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Chooses the variables of the packaged environment file that a takeover gives to a unit. Only those for
/// notifications qualify, because the others can be credentials, or change what the unit collects and sends.</summary>
internal static class TakeoverVariables
{
    /// <param name="file">The text of the packaged file.</param>
    /// <param name="own">The variables that the unit has.</param>
    /// <param name="isPackagedInUse">Whether <c>weir.service</c> uses the file, in which case nothing is
    /// selected.</param>
    public static Dictionary<string, string> Select(
        string file, IReadOnlyDictionary<string, string> own, bool isPackagedInUse)
    {
        var selected = new Dictionary<string, string>(StringComparer.Ordinal);
        // Select nothing if the unit has its own notification variables. Mixing them could send one receiver's format
        // to another's URL.
        if (isPackagedInUse || own.Keys.Any(UnitEnvironment.IsForNotifications)) return selected;
        foreach (var (name, value) in UnitText.ReadEnvironment(file))
            if (UnitEnvironment.IsForNotifications(name)) selected[name] = value;
        return selected;
    }

    /// <summary>Returns the lines of a drop-in that load the copy of the variables, and renew it before each start. The
    /// packaged script deletes the copy when it gives the whole file to the unit, and the copy stays as it is once
    /// <c>weir.service</c> uses that file.</summary>
    public static string ComposeSettings(string copy)
    {
        const string Assignment = $"^[[:space:]]*({WeirVariables.NotifyUrl}|{WeirVariables.NotifyType}|"
            + $"{WeirVariables.NotifyOn})[[:space:]]*=";
        const string Renew = $"if test -e \"$$0\" && sh {PackagedService.Script} --is-idle; then "
            + $"grep -sE \"{Assignment}\" {Installation.PackagedEnvironmentFile} > \"$$0\"; fi; exit 0";
        return $"EnvironmentFile=-{copy}\nExecStartPre=-+/bin/sh -c '{Renew}' {StartCommand.Quote(copy)}\n";
    }

    public static string ReadPackagedFile() => File.Exists(Installation.PackagedEnvironmentFile)
        ? File.ReadAllText(Installation.PackagedEnvironmentFile) : "";
}
