using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.Templates;

/// <summary>A node of a template that produces output: text, an action, or a block of them.</summary>
internal abstract record TemplateNode
{
    /// <summary>Whether the node consists only of white space.</summary>
    public virtual bool IsBlank => false;

    public abstract void Write(TemplateRun run);

    public sealed record Text(string Content) : TemplateNode
    {
        public override bool IsBlank => string.IsNullOrWhiteSpace(Content);

        public override void Write(TemplateRun run) => run.Write(Content);
    }

    public sealed record Block(IReadOnlyList<TemplateNode> Items) : TemplateNode
    {
        public override bool IsBlank => Items.All(item => item.IsBlank);

        public override void Write(TemplateRun run)
        {
            for (var i = 0; i < Items.Count; i++)
            {
                Items[i].Write(run);
                if (run.Leaving != LoopExit.None) return;
            }
        }
    }

    /// <summary>An action that evaluates a pipeline, and writes its value unless the pipeline assigns it to a
    /// variable.</summary>
    public sealed record Action(TemplatePipeline Pipeline) : TemplateNode
    {
        public override void Write(TemplateRun run)
        {
            var value = Pipeline.Evaluate(run);
            if (Pipeline.Variables.Count == 0) run.Write(run.Surroundings.Print(value));
        }
    }

    public sealed record If(TemplatePipeline Condition, TemplateNode Then, TemplateNode? Else, bool SetsDot)
        : TemplateNode
    {
        public override void Write(TemplateRun run)
        {
            var mark = run.VariableCount;
            var value = Condition.Evaluate(run);
            var dot = run.Dot;
            if (TemplateValues.IsTrue(value))
            {
                if (SetsDot) run.Dot = value;
                Then.Write(run);
            }
            else Else?.Write(run);

            run.Dot = dot;
            run.Forget(mark);
        }
    }

    public sealed record Range(TemplatePipeline Source, TemplateNode Body, TemplateNode? Else) : TemplateNode
    {
        public override void Write(TemplateRun run)
        {
            var mark = run.VariableCount;
            var dot = run.Dot;
            var isEmpty = true;
            foreach (var (key, value) in TemplateValues.Pairs(Source.EvaluateValue(run)))
            {
                isEmpty = false;
                run.Spend(1);
                if (Source.Variables.Count == 2) run.Declare(Source.Variables[0], key);
                if (Source.Variables.Count > 0) run.Declare(Source.Variables[^1], value);
                run.Dot = value;
                Body.Write(run);
                run.Forget(mark);
                var exit = run.Leaving;
                run.Leaving = LoopExit.None;
                if (exit == LoopExit.Break) break;
            }

            run.Dot = dot;
            if (isEmpty) Else?.Write(run);
        }
    }

    /// <summary>Invokes a named template, with the value of a pipeline as its data or with no data.</summary>
    public sealed record Invocation(string Name, TemplatePipeline? Argument) : TemplateNode
    {
        public override void Write(TemplateRun run) =>
            run.Invoke(Name, Argument == null ? TemplateValues.Nothing : Argument.Evaluate(run));
    }

    public sealed record Leave(LoopExit Exit) : TemplateNode
    {
        public override void Write(TemplateRun run) => run.Leaving = Exit;
    }
}

internal enum LoopExit : byte { None, Break, Continue }

/// <summary>A chain of commands that each pass their value to the next, <c>.a | ToLower | printf "%s!"</c>, with the
/// variables that receive the result.</summary>
/// <param name="Commands">The commands, in order.</param>
/// <param name="Variables">The variables that the pipeline declares or assigns.</param>
/// <param name="IsDeclaration">True for <c>:=</c>, false for <c>=</c>.</param>
internal sealed record TemplatePipeline(
    IReadOnlyList<TemplateExpression> Commands, IReadOnlyList<string> Variables, bool IsDeclaration)
{
    public object? Evaluate(TemplateRun run)
    {
        var value = EvaluateValue(run);
        if (Variables.Count == 0) return value;
        if (IsDeclaration) run.Declare(Variables[^1], value);
        else run.Assign(Variables[^1], value);
        return value;
    }

    public object? EvaluateValue(TemplateRun run)
    {
        run.Spend(1);
        var value = Commands[0].Evaluate(run, TemplateExpression.NoInput);
        for (var i = 1; i < Commands.Count; i++) value = Commands[i].Evaluate(run, value);
        return value;
    }
}

/// <summary>A part of a pipeline that has a value.</summary>
internal abstract record TemplateExpression
{
    /// <summary>The input of a command into which no value was piped.</summary>
    public static readonly object NoInput = new();

    /// <param name="run">The current execution.</param>
    /// <param name="input">The value of the previous command, which becomes the last argument; or
    /// <see cref="NoInput"/>.</param>
    public abstract object? Evaluate(TemplateRun run, object? input);

    /// <summary>If the expression ends with a method that takes arguments, splits it into the target and the method's
    /// name.</summary>
    public bool TryCutMethod([NotNullWhen(true)] out TemplateExpression? target, out string name)
    {
        target = this switch
        {
            Path path when TakesArguments(path.Fields) => new Path([.. path.Fields.SkipLast(1)]),
            Variable variable when TakesArguments(variable.Fields) =>
                variable with { Fields = [.. variable.Fields.SkipLast(1)] },
            Nested nested when TakesArguments(nested.Fields) =>
                nested with { Fields = [.. nested.Fields.SkipLast(1)] },
            _ => null,
        };
        name = this switch
        {
            Path path when target != null => path.Fields[^1],
            Variable variable when target != null => variable.Fields[^1],
            Nested nested when target != null => nested.Fields[^1],
            _ => "",
        };
        return target != null;
    }

    private static bool TakesArguments(IReadOnlyList<string> fields) =>
        fields.Count > 0 && TemplateMethods.Takes(fields[^1]);

    public sealed record Constant(object? Value) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input) => Value;
    }

    /// <summary>An expression that is syntactically valid, but always fails when it is evaluated.</summary>
    public sealed record Failure(string Message) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input) => throw new TemplateException(Message);
    }

    /// <summary>The current value of the template, <c>.</c>, or a chain of its fields such as <c>.a.b</c>.</summary>
    public sealed record Path(IReadOnlyList<string> Fields) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input) => TemplateValues.Field(run.Dot, Fields);
    }

    public sealed record Variable(string Name, IReadOnlyList<string> Fields) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input) =>
            TemplateValues.Field(run.Value(Name), Fields);
    }

    public sealed record Nested(TemplatePipeline Pipeline, IReadOnlyList<string> Fields) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input) =>
            TemplateValues.Field(Pipeline.Evaluate(run), Fields);
    }

    /// <summary>A method of a time or a version, with arguments.</summary>
    public sealed record Method(
        TemplateExpression Target, string Name, IReadOnlyList<TemplateExpression> Arguments) : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input)
        {
            run.Spend(1);
            var target = Target.Evaluate(run, NoInput) as ITemplateObject
                ?? throw new TemplateException($"{Name} has arguments but is not a method of the preceding value");
            var values = Arguments.Select(argument => argument.Evaluate(run, NoInput));
            if (!ReferenceEquals(input, NoInput)) values = values.Append(input);
            return target.Call(new TemplateCall(Name, values.ToArray(), run));
        }
    }

    public sealed record Call(TemplateFunction Function, IReadOnlyList<TemplateExpression> Arguments)
        : TemplateExpression
    {
        public override object? Evaluate(TemplateRun run, object? input)
        {
            run.Spend(1);
            var isPiped = !ReferenceEquals(input, NoInput);
            if (Function.Name is "and" or "or")
            {
                Function.CheckCount(Arguments.Count + (isPiped ? 1 : 0));
                return Decide(run, input);
            }

            var values = new object?[Arguments.Count + (isPiped ? 1 : 0)];
            for (var i = 0; i < Arguments.Count; i++) values[i] = Arguments[i].Evaluate(run, NoInput);
            if (isPiped) values[^1] = input;
            return Function.Invoke(new TemplateCall(Function.Name, values, run));
        }

        /// <summary>Evaluates <c>and</c> or <c>or</c>. Returns the first value that decides the result, without
        /// evaluating later arguments.</summary>
        private object? Decide(TemplateRun run, object? input)
        {
            object? value = null;
            for (var i = 0; i < Arguments.Count; i++)
            {
                value = Arguments[i].Evaluate(run, NoInput);
                if (TemplateValues.IsTrue(value) == (Function.Name == "or")) return value;
            }

            return ReferenceEquals(input, NoInput) ? value : input;
        }
    }
}

/// <summary>The state of one execution of a template: the dot, the variables, the output, and the remaining
/// budget.</summary>
/// <remarks>There is one for each line. Most templates use no variable and write one value, so the list and the builder
/// are created on demand.</remarks>
internal sealed class TemplateRun(
    object data, TemplateSurroundings surroundings, TemplatePatterns patterns, TemplateZones zones,
    IReadOnlyDictionary<string, TemplateNode> definitions)
{
    /// <summary>The deepest nesting of template invocations. Each level uses stack space.</summary>
    public const int InvocationsMax = 1000;

    /// <summary>The most commands, calls and iterations in one execution.</summary>
    public const int StepsMax = 100_000;

    /// <summary>The most characters that one execution may produce, in its output and its intermediate strings
    /// together.</summary>
    public const int CharactersMax = 4 * 1024 * 1024;

    private readonly object _data = data;
    private List<(string Name, object? Value)>? _variables;
    private string _firstWritten = "";
    private StringBuilder? _written;
    private int _steps;
    private int _invocations;
    private long _characters;

    public object? Dot { get; set; } = data;

    public LoopExit Leaving { get; set; }

    public TemplateSurroundings Surroundings => surroundings;

    public TemplatePatterns Patterns => patterns;

    public TemplateZones Zones => zones;

    public int VariableCount => _variables?.Count ?? 1;

    public string Written => _written?.ToString() ?? _firstWritten;

    private List<(string Name, object? Value)> Variables => _variables ??= [("$", _data)];

    public void Write(string text)
    {
        SpendCharacters(text.Length);
        if (_firstWritten.Length == 0) _firstWritten = text;
        else (_written ??= new StringBuilder(_firstWritten)).Append(text);
    }

    /// <exception cref="TemplateException">The execution has exceeded <see cref="StepsMax"/>.</exception>
    public void Spend(int steps)
    {
        _steps += steps;
        if (_steps > StepsMax) throw new TemplateException($"takes more than {StepsMax} steps");
    }

    /// <exception cref="TemplateException">The execution has exceeded <see cref="CharactersMax"/>.</exception>
    public void SpendCharacters(long characters)
    {
        _characters += characters;
        if (_characters > CharactersMax) throw new TemplateException($"output exceeds {CharactersMax} characters");
    }

    public static string NotDefined(string name) => $"template \"{name}\" not defined";

    /// <summary>Executes a named template, with the value as its dot and as <c>$</c>.</summary>
    /// <exception cref="TemplateException">No template has that name, or invocations are nested too deeply.</exception>
    public void Invoke(string name, object? value)
    {
        if (!definitions.TryGetValue(name, out var template)) throw new TemplateException(NotDefined(name));
        if (_invocations == InvocationsMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new TemplateException($"invokes \"{name}\" more than {InvocationsMax} levels deep");
        Spend(1);
        var (mark, dot) = (VariableCount, Dot);
        Declare("$", value);
        Dot = value;
        _invocations++;
        template.Write(this);
        _invocations--;
        Dot = dot;
        Forget(mark);
    }

    public void Declare(string name, object? value) => Variables.Add((name, value));

    public void Assign(string name, object? value) => Variables[IndexOf(name)] = (name, value);

    public object? Value(string name) => Variables[IndexOf(name)].Value;

    public void Forget(int mark) => _variables?.RemoveRange(mark, _variables.Count - mark);

    private int IndexOf(string name)
    {
        for (var i = Variables.Count - 1; i >= 0; i--)
            if (Variables[i].Name == name) return i;
        throw new TemplateException($"undefined variable \"{name}\"");
    }
}

/// <summary>A template cannot be parsed, or cannot be executed on the given values.</summary>
internal class TemplateException(string message) : Exception(message);

/// <summary>An argument has a type that its function does not accept.</summary>
internal sealed class TemplateMisfitException(string message) : TemplateException(message);
