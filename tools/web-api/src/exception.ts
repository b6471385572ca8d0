import 'core-js/stable/dom-exception'
