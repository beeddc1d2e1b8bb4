using System.CommandLine;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Operate.Configuration;

/// <summary>The command-line arguments for a configuration's path and format, which several commands share.</summary>
internal static class ConfigurationArgument
{
    public static Argument<string> Required(string description) => new("PATH") { Description = description };

    /// <summary>The PATH argument of a command that checks or runs a configuration. Promtail's <c>--config.file</c> is
    /// accepted too.</summary>
    public sealed class PathArgument
    {
        private readonly Argument<string?> _path;

        private readonly Option<string?> _file = new("--config.file")
        {
            Description = "Same as PATH, for compatibility with Promtail.",
            Hidden = true,
        };

        public PathArgument(string description) =>
            _path = new Argument<string?>("PATH") { Description = description, Arity = ArgumentArity.ZeroOrOne };

        public void AddTo(Command command, bool isRequired)
        {
            command.Add(_path);
            command.Add(_file);
            command.Validators.Add(parsed =>
            {
                var given = parsed.GetValue(_path) is not null;
                if (given && parsed.GetValue(_file) is not null)
                    parsed.AddError("specify either a PATH or --config.file, not both");
                if (isRequired && !given && parsed.GetValue(_file) is null)
                    parsed.AddError("no configuration given: pass the PATH of a file or folder");
            });
        }

        public string? Value(ParseResult parsed) => parsed.GetValue(_path) ?? parsed.GetValue(_file);
    }

    /// <summary><c>--stability.level</c>: the minimum stability that components must have.</summary>
    public sealed class StabilityOption
    {
        private static readonly Dictionary<string, Stability> Levels = new(StringComparer.Ordinal)
        {
            ["generally-available"] = Stability.GenerallyAvailable,
            ["public-preview"] = Stability.PublicPreview,
            ["experimental"] = Stability.Experimental,
        };

        private readonly Option<string> _level = new("--stability.level")
        {
            Description = "Minimum stability level of components: generally-available, public-preview or experimental.",
            DefaultValueFactory = _ => "generally-available",
        };

        public StabilityOption() => _level.AcceptOnlyFromAmong([.. Levels.Keys]);

        public void AddTo(Command command) => command.Add(_level);

        public Stability Value(ParseResult parsed) => Levels[parsed.GetValue(_level)!];
    }

    /// <summary>The options that select the configuration's format and control how it is converted and
    /// loaded.</summary>
    public sealed class FormatOptions
    {
        private readonly Option<string?> _format = new("--config.format")
        {
            Description = "Configuration format: alloy or promtail. Detected by default.",
        };

        private readonly Option<bool> _expand = new("--config.expand-env")
        {
            Description = "Expand ${NAME} in a Promtail configuration from environment variables.",
        };

        private readonly Option<bool> _bypass = new("--config.bypass-conversion-errors")
        {
            Description = "Ignore the parts of a Promtail configuration that cannot be converted.",
        };

        private readonly Option<bool> _skip = new("--skip-unsupported")
        {
            Description = "Skip unsupported components and the components that depend on them.",
        };

        private readonly Option<string?> _extra = new(ForeignFlags.ExtraArguments)
        {
            Description = "Flags for a Promtail configuration, as in Alloy. Only -config.expand-env has an effect.",
            Hidden = true,
        };

        private readonly PromtailFlagOptions _flags = new();

        public FormatOptions() => _format.AcceptOnlyFromAmong("alloy", "promtail");

        public void AddTo(Command command)
        {
            command.Add(_format);
            command.Add(_expand);
            command.Add(_bypass);
            command.Add(_skip);
            command.Add(_extra);
            _flags.AddTo(command);
        }

        public ConfigurationFormat Value(ParseResult parsed) => new(
            parsed.GetValue(_format) is { } format ? format == "promtail" : null,
            parsed.GetValue(_expand) || ForeignFlags.ExpandsEnvironment(parsed.GetValue(_extra)),
            parsed.GetValue(_bypass), parsed.GetValue(_skip))
        {
            Flags = _flags.Value(parsed),
        };
    }
}
