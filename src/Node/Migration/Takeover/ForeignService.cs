using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Weir.Node.Platform.Linux;
using Weir.Node.Terminal;

namespace Weir.Node.Migration.Takeover;

/// <summary>A systemd service of Promtail or Alloy. A file beside its unit lets it start Weir instead, with the same
/// arguments, user and environment.</summary>
/// <param name="name">As <c>systemctl</c> takes it.</param>
internal sealed class ForeignService(string name)
{
    private const string Units = "/etc/systemd/system";
    private const string Start = "ExecStart=";

    /// <summary>What may stand before the path of a program.</summary>
    private const string Prefixes = "-@:+!";

    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead
        | UnixFileMode.OtherRead;

    private readonly string _unit = name.Contains('.', StringComparison.Ordinal) ? name : $"{name}.service";

    /// <summary>The file that makes the service start Weir.</summary>
    public string File => Path.Combine(Units, $"{_unit}.d", "weir.conf");

    public bool StartsWeir => System.IO.File.Exists(File);

    /// <returns>Null when it does not run.</returns>
    public async Task<string?> FindProcessAsync()
    {
        var (_, text) = await Systemctl.RunAsync("show", "--property=MainPID", "--value", _unit);
        return int.TryParse(text, CultureInfo.InvariantCulture, out var id) && id > 0 ? $"/proc/{id}" : null;
    }

    /// <summary>Makes the service start Weir from its next start on.</summary>
    /// <param name="weir">The path of the program.</param>
    /// <returns>What is in the way; "" for nothing.</returns>
    public async Task<string> TakeAsync(string weir)
    {
        var (isKnown, text) = await Systemctl.RunAsync("cat", _unit);
        if (!isKnown) return text;
        var line = text.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
            .LastOrDefault(line => line.StartsWith(Start, StringComparison.Ordinal) && line.Length > Start.Length);
        if (line is null || !TryTranslate(line[Start.Length..], weir, out var command))
        {
            return $"{_unit} starts neither alloy nor promtail but {line?[Start.Length..] ?? "nothing"}: "
                + "of a container change the image";
        }

        Directory.CreateDirectory(Path.GetDirectoryName(File)!);
        await WholeFile.ReplaceAsync(File, $"""
            # Weir runs in the place of this program. `weir giveback {name}` lets it come back.
            [Service]
            ExecStart=
            ExecStart={command}
            Type=notify
            TimeoutStopSec=45

            """, Readable);
        return await ReloadAsync();
    }

    /// <summary>Makes the service start its own program again from its next start on.</summary>
    public Task<string> GiveAsync()
    {
        System.IO.File.Delete(File);
        return ReloadAsync();
    }

    /// <returns>What went wrong; "" for nothing.</returns>
    public Task<string> RunAsync(string verb) => Systemctl.ControlAsync(verb, _unit);

    /// <param name="line">Of the unit, behind <c>ExecStart=</c>.</param>
    /// <param name="command">The same for Weir.</param>
    internal static bool TryTranslate(string line, string weir, [NotNullWhen(true)] out string? command)
    {
        line = line.TrimStart([.. Prefixes]).Trim();
        var program = line.Split(' ', 2);
        // The binary of a release is called promtail-linux-amd64.
        var dialect = Path.GetFileName(program[0].Trim('"')).Split('-')[0];
        command = dialect is "alloy" or "promtail"
            ? $"{weir} {dialect} {program.ElementAtOrDefault(1)}".TrimEnd() : null;
        // Alloy's package starts a script, which does this.
        if (program[0].EndsWith("alloy-wrapper", StringComparison.Ordinal))
            command = $"{weir} alloy run $CUSTOM_ARGS --storage.path=/var/lib/alloy/data $CONFIG_FILE";
        return command is not null;
    }

    private static async Task<string> ReloadAsync()
    {
        var (isDone, text) = await Systemctl.RunAsync("daemon-reload");
        return isDone ? "" : text;
    }
}
