//! Rewrites a path from Jayway's notation into that of RFC 9535.
//!
//! | Jayway | RFC 9535, with the functions of `jsonpath-rust` |
//! |---|---|
//! | `a.x-y` | `$["a"]["x-y"]` |
//! | `$.a.0` | `$["a"]["0",0]` |
//! | `@.a.length()` | `length(@["a"])` |
//! | `@.a =~ /x/i` | `match(@["a"],"(?i)x")` |
//! | `@.a in ['x']` | `search("in",in(@["a"],"['x']"))` |
//! | `@.a contains 'x'` | `search("contains",in(@["a"],'x'))` |
//!
//! The parser knows only a few names of functions. `search` and `in` therefore carry each operator that is a word.

use serde_json::json;

use super::MAX_STEPS;

pub const MALFORMED: &str = "its syntax is not valid";
const OPERATORS_OF_FILTERS: &str = "a filter can have only the operators ==, !=, <, <=, >, >=, =~, in, nin, subsetof, anyof, \
    noneof, contains, size, empty, &&, || and !";
const MAX_PATH_BYTES: usize = 4 << 10;
/// The parser can take time that is exponential in the depth of brackets and parentheses.
const MAX_DEPTH: usize = 8;
/// Inside a filter, these characters end a key.
const OPERATORS: &str = " ()<>=!~&|]";

/// The error is the reason why the path is refused.
type Result<T> = std::result::Result<T, &'static str>;

/// Returns the rewritten path, and the name of the function at its end.
pub fn to_standard(path: &str) -> Result<(String, Option<&str>)> {
    if path.len() > MAX_PATH_BYTES {
        return Err("it has more than 4096 bytes");
    }
    let call = path.strip_suffix("()").and_then(|rest| rest.rsplit_once('.'));
    let (path, function) = call.map_or((path, None), |(path, function)| (path, Some(function)));
    // A path without a root is read as if it followed `$.`.
    let steps = match path.strip_prefix(['$', '@']) {
        Some(steps) if steps.is_empty() || steps.starts_with(['.', '[']) => steps.to_owned(),
        _ => format!(".{}", path.trim_start_matches('$')),
    };
    let mut rewriter = Rewriter { rest: &steps, steps: 0 };
    let standard = format!("${}", rewriter.steps(0)?);
    if !rewriter.rest.is_empty() {
        return Err(MALFORMED);
    }
    Ok((standard, function))
}

struct Rewriter<'a> {
    rest: &'a str,
    steps: usize,
}

impl<'a> Rewriter<'a> {
    /// Reads the steps after a root. `depth` is the number of open brackets and parentheses.
    fn steps(&mut self, depth: usize) -> Result<String> {
        let mut output = String::new();
        while self.rest.starts_with(['.', '[']) && !self.is_at_length() {
            self.steps += 1;
            if self.steps > MAX_STEPS {
                return Err("it has more than 128 steps");
            }
            let is_scan = self.eat("..");
            if is_scan {
                output += "..";
            } else {
                self.eat(".");
            }
            if self.eat("[") {
                output += &format!("[{}]", self.selectors(depth + 1)?);
                continue;
            }
            let key = self.take_until(|c| ".[".contains(c) || (depth > 0 && OPERATORS.contains(c)));
            match (key, key.parse::<i32>()) {
                ("", _) if self.rest.is_empty() && !is_scan => {}
                _ if key.is_empty() || key.ends_with(')') => return Err(super::function::SUPPORTED),
                ("*", _) => output += "[*]",
                (_, Ok(position)) if !is_scan => output += &format!("[{},{position}]", json!(key)),
                _ => output += &format!("[{}]", json!(key)),
            }
        }
        Ok(output)
    }

    fn is_at_length(&self) -> bool {
        self.rest.starts_with(".length()") || self.rest.starts_with(".size()")
    }

    /// Reads what stands between brackets, and the closing bracket.
    fn selectors(&mut self, depth: usize) -> Result<String> {
        self.skip_spaces();
        let selectors = if self.eat("?(") {
            format!("?{}", self.condition(depth + 1)?)
        } else if self.rest.starts_with(['\'', '"']) {
            let mut keys = vec![self.string()?];
            while self.eat_token(",") {
                keys.push(self.string()?);
            }
            keys.join(",")
        } else {
            positions(self.take_until(|c| c == ']').trim())?
        };
        self.eat_token("]").then_some(selectors).ok_or(MALFORMED)
    }

    /// Reads a condition and the parenthesis that closes it.
    fn condition(&mut self, depth: usize) -> Result<String> {
        if depth > MAX_DEPTH {
            return Err("its filters are nested too deeply");
        }
        let mut output = String::new();
        loop {
            if self.eat_token("!") {
                output.push('!');
            }
            if self.eat_token("(") {
                output += &format!("({})", self.condition(depth + 1)?);
            } else {
                output += &self.comparison(depth)?;
            }
            if self.eat_token(")") {
                return Ok(output);
            }
            output += ["&&", "||"]
                .into_iter()
                .find(|operator| self.eat_token(operator))
                .ok_or(OPERATORS_OF_FILTERS)?;
        }
    }

    fn comparison(&mut self, depth: usize) -> Result<String> {
        let left = self.operand(depth)?;
        let mut operators = ["==", "!=", "<=", ">=", "<", ">", "=~"].into_iter();
        match operators.find(|operator| self.eat_token(operator)) {
            None => self.word_operator(left, depth),
            Some("=~") => Ok(format!("match({left},{})", json!(self.regex()?))),
            Some(operator) => Ok(format!("{left}{operator}{}", self.operand(depth)?)),
        }
    }

    /// Reads an operator such as `contains` with its right side, if one follows.
    fn word_operator(&mut self, left: String, depth: usize) -> Result<String> {
        let word = self.take_until(|c| !c.is_ascii_alphabetic()).to_ascii_lowercase();
        self.skip_spaces();
        let right = match word.as_str() {
            "" => return Ok(left),
            "contains" | "size" | "empty" => self.operand(depth)?,
            "in" | "nin" | "subsetof" | "anyof" | "noneof" => match self.rest.chars().next() {
                Some('[') => json!(self.list()?).to_string(),
                Some('@' | '$') => self.operand(depth)?,
                _ => return Err(MALFORMED),
            },
            _ => return Err(OPERATORS_OF_FILTERS),
        };
        Ok(format!("search({},in({left},{right}))", json!(word)))
    }

    fn operand(&mut self, depth: usize) -> Result<String> {
        self.skip_spaces();
        if self.rest.starts_with(['\'', '"']) {
            return self.string();
        }
        let Some(root) = ["@", "$"].into_iter().find(|root| self.eat(root)) else {
            let literal = self.take_until(|c| !c.is_ascii_alphanumeric() && !"+-.".contains(c));
            return Some(literal.to_owned())
                .filter(|literal| !literal.is_empty())
                .ok_or(MALFORMED);
        };
        let path = format!("{root}{}", self.steps(depth)?);
        if self.eat(".length()") || self.eat(".size()") {
            return Ok(format!("length({path})"));
        }
        Ok(path)
    }

    /// Reads a list of literals, and returns its text.
    fn list(&mut self) -> Result<&'a str> {
        let start = self.rest;
        loop {
            self.take_until(|c| "]'\"".contains(c));
            if self.eat("]") {
                return Ok(&start[..start.len() - self.rest.len()]);
            }
            self.string()?;
        }
    }

    /// Reads a regular expression between slashes, and puts the flags after it in front of it.
    fn regex(&mut self) -> Result<String> {
        if !self.rest.starts_with('/') {
            return Err(MALFORMED);
        }
        let expression = self.delimited()?;
        let flags = self.take_until(|c| !c.is_ascii_alphabetic());
        Ok(format!("(?{flags}:{})", &expression[1..expression.len() - 1]))
    }

    fn string(&mut self) -> Result<String> {
        if !self.rest.starts_with(['\'', '"']) {
            return Err(MALFORMED);
        }
        self.delimited().map(str::to_owned)
    }

    /// Reads from the next character to its next occurrence without a backslash.
    fn delimited(&mut self) -> Result<&'a str> {
        let mut characters = self.rest.chars();
        let delimiter = characters.next().ok_or(MALFORMED)?;
        loop {
            match characters.next().ok_or(MALFORMED)? {
                '\\' => drop(characters.next()),
                character if character == delimiter => break,
                _ => {}
            }
        }
        let (taken, rest) = self.rest.split_at(self.rest.len() - characters.as_str().len());
        self.rest = rest;
        Ok(taken)
    }

    fn take_until(&mut self, is_end: impl Fn(char) -> bool) -> &'a str {
        let (taken, rest) = self.rest.split_at(self.rest.find(is_end).unwrap_or(self.rest.len()));
        self.rest = rest;
        taken
    }

    fn eat(&mut self, start: &str) -> bool {
        self.rest.strip_prefix(start).map(|rest| self.rest = rest).is_some()
    }

    /// Takes a token with the spaces around it.
    fn eat_token(&mut self, token: &str) -> bool {
        self.skip_spaces();
        let is_there = self.eat(token);
        if token != "]" {
            self.skip_spaces();
        }
        is_there
    }

    fn skip_spaces(&mut self) {
        self.rest = self.rest.trim_start();
    }
}

/// Rewrites what stands between brackets without quotes: a wildcard, positions, a slice or a key.
fn positions(text: &str) -> Result<String> {
    let number = |text: &str| {
        text.trim()
            .parse::<i32>()
            .map(|number| number.to_string())
            .map_err(|_| MALFORMED)
    };
    let bound = |text: &str| {
        if text.trim().is_empty() {
            Ok(String::new())
        } else {
            number(text)
        }
    };
    match text.split_once(':') {
        // Jayway accepts a step and ignores it.
        Some((_, end)) if end.contains(':') => Err("a slice cannot have a step"),
        Some((start, end)) => Ok(format!("{}:{}", bound(start)?, bound(end)?)),
        None if text == "*" => Ok(text.to_owned()),
        None if text.contains([',', '?', '(']) || text.is_empty() || number(text).is_ok() => {
            Ok(Result::<Vec<_>>::from_iter(text.split(',').map(number))?.join(","))
        }
        None => Ok(json!(text).to_string()),
    }
}
