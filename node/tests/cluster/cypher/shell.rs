//! `kotoba shell`, behind a pipe and in a real terminal.

use std::fs::File;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{PATIENCE, becomes, run, until};

#[test]
fn behind_a_pipe_it_writes_plain_rows_and_stops_at_the_first_error() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let bolt = cluster.bolt(1).to_string();
        let piped = async |input: &[u8], more: &[&str]| {
            std::fs::write(folder.path().join("input"), input).unwrap();
            let mut command = kotoba(&cluster, folder.path(), [&["shell", "--bolt", &bolt], more].concat());
            command.stdin(File::open(folder.path().join("input")).unwrap());
            let output = ended(command).await;
            (
                String::from_utf8(output.stdout.clone()).unwrap(),
                stderr(&output),
                output.status.code().unwrap(),
            )
        };
        let script = ":param name => 'A\\tda\\u001b[2J\\u202e'\r\n:begin\nCREATE (:P {name: $name,\n born: $born})<-[:K]-();\n:commit\n\
            MATCH p = (a:P)--() RETURN a.name, a.born, length(p);\nRETURN 1 AS last";
        let (rows, said, code) = piped(script.as_bytes(), &["-p", "born:int=1815"]).await;
        assert_eq!(
            (rows.as_str(), code),
            (
                "a.name\ta.born\tlength(p)\nA\\tda\\u{1b}[2J\\u{202e}\t1815\t1\nlast\n1\n",
                0
            ),
            "{said}"
        );
        let utf16 = Vec::from_iter("\u{feff}RETURN 'ü' AS a;".encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(piped(&utf16, &["-o", "json"]).await.0, "{\"a\":\"ü\"}\n");

        for (input, cause) in [
            (
                ":begin\nCREATE ();\n\nRETURN m;\n:commit\nCREATE ();",
                "line 4 of standard input",
            ),
            (":begin\nCREATE ();", "had no :commit"),
            (":source input", "nests deeper"),
            (":source missing", "cannot read missing"),
            (":comit", "is no command"),
        ] {
            let (_, said, code) = piped(input.as_bytes(), &[]).await;
            assert!(code != 0 && said.contains(cause), "{input}: {said}");
        }
        assert_eq!(Bolt::connect(cluster.bolt(1)).query("MATCH (n) RETURN count(n)"), "2");
    });
}

/// A tmux server of its own.
struct Terminal(PathBuf);

impl Terminal {
    fn tmux(&self, arguments: &[&str]) -> String {
        let output = Command::new("tmux")
            .args(["-u", "-f", "/dev/null", "-S"])
            .arg(&self.0)
            .args(arguments)
            .output()
            .unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    /// Waits until the screen has a text, and ends with another.
    async fn shows(&self, part: &str, end: &str) -> String {
        until(part, || async {
            let screen = self.tmux(&["capture-pane", "-p"]);
            if screen.contains(part) && screen.trim_end().ends_with(end) {
                Ok(screen)
            } else {
                Err(screen)
            }
        })
        .await
    }

    /// On a cleared screen.
    async fn enter(&self, line: &str, part: &str, prompt: &str) -> String {
        self.tmux(&["send-keys", "C-l"]);
        // tmux takes a semicolon at the end of an argument for its own.
        self.tmux(&["send-keys", "-l", &format!("{line} ")]);
        self.shows("", &line[line.len().saturating_sub(2)..]).await;
        self.tmux(&["send-keys", "Enter"]);
        self.shows(part, prompt).await
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.tmux(&["kill-server"]);
    }
}

#[test]
fn at_a_terminal_it_completes_interrupts_keeps_transactions_whole_and_goes_on_at_another_member() {
    if Command::new("tmux").arg("-V").output().is_err() {
        return kotoba_testing::missing("tmux is not installed");
    }
    run(async {
        let pace = Pace {
            has_usual_ports: true,
            ..Pace::default()
        };
        let (mut cluster, folder) = (Cluster::with(pace, 3, 4).await, tempfile::tempdir().unwrap());
        let (terminal, state) = (
            Terminal(folder.path().join("tmux")),
            format!("XDG_STATE_HOME={}", folder.path().display()),
        );
        let first = cluster.host(1).addresses.client.to_string();
        let program = ["env", &state, env!("CARGO_BIN_EXE_kotoba"), "shell", "-c", &first];
        terminal.tmux(&[&["new-session", "-d", "-x", "60", "-y", "40"][..], &program].concat());
        terminal.shows("Connected", "kotoba:neo4j>").await;
        terminal
            .enter(
                "CREATE (:Person {name: 'Ada\\u001b[2J'});",
                "1 node created",
                "kotoba:neo4j>",
            )
            .await;

        terminal.tmux(&["send-keys", "MATCH (p:Per", "Tab"]);
        terminal.shows("", "MATCH (p:Person").await;
        terminal.tmux(&[
            "send-keys",
            ")",
            "Enter",
            "RETURN p.name, range(1, 30) AS long; ",
            "Enter",
        ]);
        let screen = terminal.shows("1 row, ", "kotoba:neo4j>").await;
        assert!(
            screen.contains("Ada\\u{1b}[2J │ [1, 2,") && screen.contains("             │ 1"),
            "{screen}"
        );

        let endless = "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN count(*);";
        terminal.enter(endless, "", "").await;
        let budget = cluster.host(1).process.admission.long_queries.clone();
        assert!(becomes(|| budget.usage().used > 0, PATIENCE).await);
        terminal.tmux(&["send-keys", "C-c"]);
        terminal.shows("interrupted", "kotoba:neo4j>").await;
        assert!(becomes(|| budget.usage().used == 0, Duration::from_secs(5)).await);

        terminal.enter(":begin", "", "kotoba:neo4j*>").await;
        terminal
            .enter("CREATE (:Lost);", "1 node created", "kotoba:neo4j*>")
            .await;
        terminal
            .enter("RETURN 1 / 0;", "ArithmeticError", "kotoba:neo4j!>")
            .await;
        terminal
            .enter("CREATE (:Lost);", "end it with :rollback", "kotoba:neo4j!>")
            .await;
        terminal.enter(":commit", "rolled back", "kotoba:neo4j>").await;

        cluster.lead_all_from(2).await;
        cluster.stop(1).await;
        let screen = terminal
            .enter("MATCH (n) RETURN count(n) AS c;", "now connected to", "kotoba:neo4j>")
            .await;
        assert!(screen.contains("c\n─\n1\n"), "{screen}");
        terminal.tmux(&["send-keys", "Up", "Up"]);
        terminal.shows("", "kotoba:neo4j> :commit").await;
        assert!(
            std::fs::read_to_string(folder.path().join("kotoba/history"))
                .unwrap()
                .contains("CREATE (:Lost);")
        );
    });
}

#[test]
fn the_prompt_shows_the_database_and_an_unfinished_statement_and_takes_help_as_a_word() {
    if Command::new("tmux").arg("-V").output().is_err() {
        return kotoba_testing::missing("tmux is not installed");
    }
    run(async {
        let cluster = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let terminal = Terminal(folder.path().join("tmux"));
        let state = format!("XDG_STATE_HOME={}", folder.path().display());
        let bolt = cluster.bolt(1).to_string();
        let program = ["env", &state, env!("CARGO_BIN_EXE_kotoba"), "shell", "--bolt", &bolt];
        terminal.tmux(&[&["new-session", "-d", "-x", "100", "-y", "40"][..], &program].concat());
        terminal.shows("Connected", "kotoba:neo4j>").await;
        terminal.enter("help", "open a transaction", "kotoba:neo4j>").await;

        terminal.enter("CREATE DATABASE sales WAIT;", "", "kotoba:neo4j>").await;
        terminal.enter(":use sales", "", "kotoba:sales>").await;
        terminal
            .enter(":use missing", "DatabaseNotFound", "kotoba:sales>")
            .await;

        terminal.enter("WITH 42 AS help RETURN", "\n...> ", "Ctrl-C").await;
        // Inside a statement, the word is a name.
        terminal.tmux(&["send-keys", "help", "Enter"]);
        terminal.shows("\nhelp\n...> ", "Ctrl-C").await;
        terminal.tmux(&["send-keys", "; ", "Enter"]);
        let screen = terminal.shows("\n42\n", "kotoba:sales>").await;
        assert!(!screen.contains("...>"), "{screen}");

        terminal.enter(":use", "", "kotoba:neo4j>").await;
    });
}
