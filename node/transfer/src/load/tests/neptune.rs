//! The Gremlin and openCypher formats of Amazon Neptune.

use super::*;

#[test]
fn the_gremlin_format_follows_the_rules_of_neptune() {
    for (content, expected) in [
        ("~id,~label,name\nv1,A;B, x \n", r#"A+B name="x" ~id="v1""#),
        ("\"~id\",\"name\"\n\"v1\",\"\"\n", r#"vertex name="" ~id="v1""#),
        (
            "~id,a:Int(single),b:Int(set)[]\nv1,1,2;3\n",
            r#"vertex a=1 b=[2,3] ~id="v1""#,
        ),
        (
            "~id,a\\:b,c\\:d:String[]\nv1,x,y\\;z;w\n",
            r#"vertex a:b="x" c:d=["y;z","w"] ~id="v1""#,
        ),
        ("~id,a:Bool,b:Bool\nv1,true,yes\n", r#"vertex a=true b=false ~id="v1""#),
        (
            "~id,born:Date\nv1,1965-02-01\n",
            r#"vertex born=Date(1965-02-01) ~id="v1""#,
        ),
        (
            "~id,born:Date\nv1,1965-02-01\nv2,1965-02-01T09:01:30Z\n",
            r#"vertex born=DateTime(1965-02-01T00:00:00Z) ~id="v1"; vertex born=DateTime(1965-02-01T09:01:30Z) ~id="v2""#,
        ),
    ] {
        assert_eq!(outcome(content, "@f"), expected, "{content:?}");
    }
    let tables = [("n.csv", "~id\nv1\nv2\n"), ("r.csv", "~id,~from,~to\ne1,v2,v1\n")];
    let loaded = of_files(&tables, "@").unwrap();
    assert_eq!(loaded.graph[2], r#"-edge-> ~id="e1""#);
    assert_eq!(loaded.ends, ["v2>v1"]);
    let typed = [tables[0], ("r.csv", "~id,~from,~to,~label,km:Int\n7,v1,v1,route,0\n")];
    assert_eq!(of_files(&typed, "@").unwrap().graph[2], r#"-route-> km=0 ~id="7""#);
}

#[test]
fn a_relationship_of_the_open_cypher_format_has_an_id() {
    for (id, expected) in [
        (":ID", "-R-> on=Date(2020-01-02)"),
        ("key:ID", r#"-R-> key="e1" on=Date(2020-01-02)"#),
    ] {
        let edges = format!("{id},:START_ID,:END_ID,:TYPE,on:LocalDate\ne1,b,a,R,2020-01-02\n");
        let loaded = of_files(&[("n.csv", "id:ID\na\nb\n"), ("r.csv", &edges)], "@").unwrap();
        assert_eq!(loaded.graph[2], expected);
        assert_eq!(loaded.ends, ["b>a"]);
    }
}
